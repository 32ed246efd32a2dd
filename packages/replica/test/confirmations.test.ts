/** Calls resolve only if the other voters compute the same results and changes. */
import { inProcessNetwork } from '@coracle/cluster'
import { type Message, wrapTransport } from '@coracle/raft-core'
import { memoryStorage } from '@coracle/storage-memory'
import { eventually, virtualTime } from '@coracle/test-clock'
import { memoryNetwork } from '@coracle/transport-memory'
import { describe, expect, test } from 'vitest'
import { type Context, defineMachine, type ReplicaOptions } from '../src/index.ts'
import { clusterOf, start } from './support.ts'

const THREE = ['a', 'b', 'c']
const FIVE = [...THREE, 'd', 'e']
// Above 64 KiB, the log has no state digest, so only fingerprints can verify a replay.
const initial = () => ({ sold: 0, free: 9, last: { seat: 0 }, padding: Buffer.alloc(70_000) })
type Helper = (context: Context<ReturnType<typeof initial>>) => unknown

/** The source of the command is the same for all helpers. */
const withHelper = (helper: Helper) =>
  defineMachine({ initial, commands: { book: (context) => helper(context) }, onTimer() {} })
const selling = (count: number) => withHelper(({ state }) => void (state.sold += count))
const assigning = withHelper(({ state }) => void state.last.seat++)
const spreading = withHelper(({ state }) => void (state.last = { seat: state.last.seat + 1 }))
type Hall = ReturnType<typeof withHelper>

const sleep = (ms: number) =>
  new Promise<void>((resolve) => {
    const stop = virtualTime().every(ms, () => (stop(), resolve()))
  })

async function deploy(machines: readonly Hall[], options: ReplicaOptions = {}) {
  const network = memoryNetwork({ environment: virtualTime() })
  const faults: { drops: (message: Message) => boolean } = { drops: () => false }
  const run = clusterOf(FIVE.slice(0, machines.length), {
    checkIntervalMs: 3_600_000,
    network: inProcessNetwork({
      transport(id) {
        const inner = network.transport(id)
        return wrapTransport(inner, { send: (it) => void (faults.drops(it) || inner.send(it)) })
      },
    }),
    ...options,
  })
  const all = await Promise.all(machines.map((machine, at) => run(FIVE[at]!, machine)))
  return { run, faults, all, a: all[0]!, b: all[1]!, c: all[2]! }
}

type Running = Awaited<ReturnType<typeof deploy>>['a']
const sold = (replica: Running) => replica.read((state) => state.sold)
const isFingerprint = (message: Message) => message.type === 'propose' && 'groups' in message

/** Returns the mean time and the mean number of log entries of sequential calls. */
async function measure(replica: Running) {
  await replica.commands.book()
  const [startMs, startIndex] = [virtualTime().now(), replica.status().appliedIndex]
  for (let call = 0; call < 20; call++) await replica.commands.book()
  const entries = (replica.status().appliedIndex - startIndex) / 20
  return { ms: (virtualTime().now() - startMs) / 20, entries }
}

/** Returns the size of a member's backup after a number of calls. */
async function backUpAfter(calls: number, caller: Running, member = caller) {
  for (let call = 0; call < calls; call++) await caller.commands.book()
  await sleep(300)
  let bytes = 0
  for await (const { length } of member.backup()) bytes += length
  return bytes
}

describe('a helper that is edited on one member', () => {
  test("returns the majority's result, and the member logs that a version is needed", async () => {
    const returning = (count: number) => withHelper(({ state }) => (state.sold += count))
    const { run, c } = await deploy([returning(1), returning(1), returning(2)])
    expect([await c.commands.book(), await c.commands.book()]).toEqual([1, 2])
    expect(run.logged('code-differs')).toEqual([expect.stringContaining('needs a new version')])
  })

  test.each<[string, (count: number) => Helper]>([
    ['on proxies', (count) => (context) => void (context.state.sold = count)],
    [
      'on a copy of the state',
      (count) => (context) => void Object.defineProperty(context.state, 'sold', { value: count }),
    ],
  ])('cannot acknowledge other changes %s', async (_, helper) => {
    const { c } = await deploy([1, 1, 2].map((count) => withHelper(helper(count))))
    await c.commands.book()
    expect(await sold(c)).toBe(1)
  })

  test('cannot acknowledge another result, although the states are equal', async () => {
    const pricing = (price: number) => withHelper(({ state }) => (state.sold++, price))
    const { c } = await deploy([1, 1, 2].map(pricing))
    expect(await c.commands.book()).toBe(1)
  })

  test('does not return a result that a repair in the same run of entries has replaced', async () => {
    const returning = (count: number) => withHelper(({ state }) => (state.sold += count))
    const { faults, all } = await deploy([1, 1, 1, 2, 2].map(returning))
    const [slow, other] = all.slice(3).filter((replica) => replica.status().role !== 'leader')
    const { id } = slow!.status()
    faults.drops = ({ to }) => to === id
    const call = slow!.commands.book()
    await sleep(10)
    const second = other!.commands.book()
    await sleep(300)
    faults.drops = () => false
    expect([await call, await second]).toEqual([1, 2])
  })

  test('does not keep another result for an idempotency key', async () => {
    const pricing = (price: number) => withHelper(({ state }) => (state.sold++ === 0 ? price : 0))
    const { run, a, c } = await deploy([1, 1, 2].map(pricing))
    await a.commands.book(undefined, { idempotencyKey: 'key' })
    await a.commands.book()
    await eventually(() => expect(run.logged('diverged').join()).toContain('adopted'))
    expect(await c.commands.book(undefined, { idempotencyKey: 'key' })).toBe(1)
  })

  test('repairs the member without a long pause while its own calls wait', async () => {
    const { c } = await deploy([selling(1), selling(1), selling(2)])
    const { ms } = await measure(c)
    // The short pause for this state limits the traffic.
    expect(ms).toBeGreaterThan(140)
    expect(ms).toBeLessThan(1_000)
    expect(await sold(c)).toBe(21)
  })

  test("does not grow the member's snapshot with onDivergence: 'alarm'", async () => {
    const { a, c } = await deploy([selling(1), selling(1), selling(2)], { onDivergence: 'alarm' })
    const bytes = await backUpAfter(1, a, c)
    expect(await backUpAfter(200, a, c)).toBeLessThan(bytes + 500)
  })

  test('logs once if it reaches the same state by other changes', async () => {
    const { run, a, c } = await deploy([assigning, assigning, spreading])
    for (let call = 0; call < 3; call++) {
      await a.commands.book()
      await sleep(300)
    }
    expect(await c.read((state) => state.last.seat)).toBe(3)
    expect(run.logged('code-differs')).toEqual([expect.stringContaining('the same state')])
    expect(run.logged('diverged')).toEqual([])
  })

  test('cannot acknowledge another timer', async () => {
    const delaying = (ms: number) => withHelper(({ timers }) => timers.set('hold', ms))
    const { run, c } = await deploy([1e6, 1e6, 2e6].map(delaying))
    await c.commands.book()
    expect(run.logged('diverged').join()).toContain("adopted the cluster's state")
  })

  test('does not slow down the majority, or cause a repair for each call', async () => {
    const { run, a } = await deploy([selling(1), selling(1), selling(2)])
    for (let round = 0; round < 8; round++) {
      expect((await measure(a)).ms).toBeLessThan(50)
      await sleep(500)
    }
    const repairs = run.logged('diverged').filter((message) => message.includes('adopted'))
    expect(repairs.length).toBeLessThanOrEqual(2)
  })

  test('needs no check if it only reorders its assignments', async () => {
    const original = withHelper(({ state }) => void (state.sold++, state.free--))
    const reordered = withHelper(({ state }) => void (state.free--, state.sold++))
    const { run, all } = await deploy([original, original, reordered])
    for (const replica of all) expect((await measure(replica)).entries).toBeLessThan(1.5)
    expect(run.logged('code-differs')).toEqual([])
  })
})

test('a rebuilt command needs no check during its rollout', async () => {
  const rebuilt = defineMachine({ initial, commands: { book: (it) => void it.state.sold++ } })
  const { run, c } = await deploy([selling(1), selling(1), rebuilt])
  expect((await measure(c)).entries).toBeLessThan(1.5)
  expect(run.logged('code-differs')).toEqual([])
})

test('a call is not acknowledged on the result of a migration that only one member has', async () => {
  const previous = selling(1)
  const migrating = (count: number): Hall =>
    defineMachine({
      ...previous,
      version: 2,
      previous,
      migrate: (state: ReturnType<typeof initial>) => ({ ...state, sold: count }),
    } as never)
  const { run } = await deploy([previous, previous, previous])
  const c = await run('c', migrating(20))
  await run('a', migrating(10))
  await run('b', migrating(10))
  await c.commands.book()
  expect(await sold(c)).toBe(11)
})

test("a majority's call survives although its caller then replays it with the minority's code", async () => {
  const { run, a, b } = await deploy([selling(1), selling(1), selling(2)])
  await a.commands.book()
  run.crash('a')
  expect([await sold(await run('a', selling(2))), await sold(b)]).toEqual([1, 1])
})

describe('a call whose caller crashes before the log has its fingerprint', () => {
  async function crashCaller() {
    const cluster = await deploy([selling(1), selling(1), selling(1)])
    const { run, faults, all } = cluster
    const at = all.findIndex((replica) => replica.status().role !== 'leader')
    const { id } = all[at]!.status()
    await all[at]!.commands.book()
    faults.drops = ({ from }) => from === id
    run.crash(THREE[at]!)
    const replay = async (addresses: readonly string[]) => {
      // The old processes still run their shutdown, which must not reach the log.
      faults.drops = () => true
      for (const address of addresses) run.crash(address)
      await sleep(10_000)
      faults.drops = () => false
      return Promise.all(addresses.map((address) => run(address, selling(2))))
    }
    return { run, replay, majority: [THREE[at]!, THREE[(at + 1) % 3]!] }
  }

  test('survives a majority that replays it with an edited helper', async () => {
    const { replay, majority } = await crashCaller()
    expect(await Promise.all((await replay(majority)).map(sold))).toEqual([1, 1])
  })

  test('survives a second restart of that majority while the witness is unreachable', async () => {
    const { run, faults, all } = await deploy([selling(1), selling(1), selling(1)])
    const witness = all[2]!.status().id
    await all[0]!.commands.book()
    const startups: Promise<unknown>[] = []
    const restart = async (abandoned?: AbortController) => {
      faults.drops = () => true
      for (const address of 'ab') run.crash(address)
      abandoned?.abort()
      await sleep(5_000)
      faults.drops = ({ from, to }) => from === witness || to === witness
      const startup = new AbortController()
      const { signal } = startup
      startups.push(Promise.allSettled(['a', 'b'].map((id) => run(id, selling(2), { signal }))))
      await sleep(3_000)
      return startup
    }
    await restart(await restart())
    faults.drops = () => false
    await Promise.all(startups)
    await sleep(10_000)
    expect(await sold(all[2]!)).toBe(1)
  })

  test('is recorded by the leader, so that a later replay on all members warns', async () => {
    const { run, replay } = await crashCaller()
    await sleep(2_000)
    await replay(THREE)
    expect(run.logged('state-unverified')).not.toEqual([])
  })
})

describe('a cluster of one voter and one learner', () => {
  async function deployPair(learner: Hall) {
    const run = clusterOf(['a', 'b'], { checkIntervalMs: 3_600_000, founders: ['a'] })
    const a = await run('a', selling(1))
    return { run, a, b: await run('b', learner, { founders: undefined, join: 'a' } as never) }
  }

  test.each([0, 300])(
    'keeps a call that the voter replays with an edited helper after %i ms',
    async (ms) => {
      const { run, a, b } = await deployPair(selling(1))
      await a.commands.book()
      await sold(b)
      if (ms > 0) await sleep(ms)
      run.crash('a')
      expect([await sold(await run('a', selling(2))), await sold(b)]).toEqual([1, 1])
    },
  )

  test('keeps a call that only the learner has computed with an edited helper', async () => {
    const { run, a, b } = await deployPair(selling(2))
    await a.commands.book()
    await sleep(5)
    run.crash('a')
    await sleep(500)
    expect([await sold(await run('a', selling(1))), await sold(b)]).toEqual([1, 1])
  })

  test('repairs an edited learner without a pause, because it may receive the vote', async () => {
    const { a, b } = await deployPair(selling(2))
    for (let call = 0; call < 3; call++) {
      await a.commands.book()
      await sleep(500)
    }
    await a.close()
    expect(await sold(b)).toBe(3)
  })
})

test('a voter that skips a needed check by installing a snapshot starts another', async () => {
  const options = { snapshotEntries: 1, keepEntries: 0 }
  const { faults, all } = await deploy([selling(1), selling(1), selling(1)], options)
  const leader = all.find((replica) => replica.status().role === 'leader')!
  const [late, mute] = all.filter((replica) => replica !== leader).map((it) => it.status().id)
  faults.drops = ({ from, to, type }) => from === late || to === late || type === 'propose'
  const call = leader.commands.book()
  await sleep(1_500)
  faults.drops = ({ from, to }) => from === mute || to === mute
  const startMs = virtualTime().now()
  await call
  expect(virtualTime().now() - startMs).toBeLessThan(4_000)
})

test('calls do not wait for ticks or checks while a voter is unreachable', async () => {
  const { faults, all } = await deploy([selling(1), selling(1), selling(1)])
  const leader = all.find((replica) => replica.status().role === 'leader')!
  const { id } = all.find((replica) => replica !== leader)!.status()
  faults.drops = ({ from, to }) => from === id || to === id
  const startMs = virtualTime().now()
  expect((await measure(leader)).entries).toBeLessThan(2.5)
  expect(virtualTime().now() - startMs).toBeLessThan(50)
})

test('the voters respond through the log for as long as their messages are lost', async () => {
  const { faults, c } = await deploy([selling(1), selling(1), selling(1)])
  faults.drops = isFingerprint
  expect((await measure(c)).ms).toBeLessThan(10)
  faults.drops = () => false
  expect((await measure(c)).entries).toBeLessThan(1.5)
})

test('a learner is not a witness', async () => {
  const network = inProcessNetwork(memoryNetwork({ environment: virtualTime() }))
  const shared = { network, voters: 1, checkIntervalMs: 3_600_000 }
  await start(selling(1), { ...shared, address: 'a', founders: ['a'], storage: memoryStorage() })
  const join = (address: string) =>
    start(selling(2), { ...shared, address, join: 'a', storage: memoryStorage() })
  const [b] = [await join('b'), await join('c')]
  await b.commands.book()
  expect(await sold(b)).toBe(1)
})

test('errors name the voters that store calls but do not confirm them', async () => {
  const { faults, all } = await deploy([selling(1), selling(1), selling(1)], { timeoutMs: 3_000 })
  const leader = all.find((replica) => replica.status().role === 'leader')!
  const [down, slow] = leader.status().members.filter(({ id }) => id !== leader.status().id)
  await leader.commands.book()
  faults.drops = ({ from, type }) => from === down!.id || type === 'propose'
  const message = expect.stringMatching(`slow or down: .*${slow!.address} \\(${slow!.id}\\)`)
  const first = leader.commands.book().catch((error: unknown) => error)
  await sleep(1_000)
  await expect(leader.commands.book()).rejects.toMatchObject({ code: 'UNAVAILABLE', message })
  expect(await first).toMatchObject({ code: 'OUTCOME_UNKNOWN', message })
  faults.drops = () => false
  await leader.commands.book()
  expect(await eventually(() => sold(leader))).toBe(3)
})

describe('a sole member that crashes', () => {
  async function replay(before: Hall, after: Hall) {
    const { run, a } = await deploy([before])
    await a.commands.book()
    await sleep(300)
    run.crash('a')
    await run('a', after)
    return run.logged('state-unverified')
  }

  test('warns if it replays a call with an edited helper', async () => {
    expect(await replay(selling(1), selling(2))).toEqual([
      expect.stringContaining('did not reproduce'),
    ])
  })

  test('starts without a warning if it replays a call with a rebuilt command', async () => {
    const rebuilt = defineMachine({ initial, commands: { book: (it) => void it.state.sold++ } })
    expect(await replay(selling(1), rebuilt)).toEqual([])
  })

  test('does not warn if a refactored helper gives a state with the same digest', async () => {
    const small = () => ({ ...initial(), padding: Buffer.alloc(0) })
    const shrink = (hall: Hall) => defineMachine({ ...hall, initial: small })
    expect(await replay(shrink(assigning), shrink(spreading))).toEqual([])
  })

  test.each([true, false])('does not warn of a new timer (atomic: %s)', async (atomic) => {
    const reminding = defineMachine({
      atomic,
      initial: () => ({ ...initial(), padding: Buffer.alloc(0) }),
      commands: { book: ({ timers }) => timers.set('reminder', 60_000) },
      onTimer() {},
    })
    expect(await replay(reminding, reminding)).toEqual([])
  })
})

test("a sole member's snapshot does not grow with the number of calls", async () => {
  const { a } = await deploy([selling(1)])
  const bytes = await backUpAfter(1, a)
  expect(await backUpAfter(200, a)).toBeLessThan(bytes + 100)
})
