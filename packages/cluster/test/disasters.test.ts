import { buffer } from 'node:stream/consumers'
import { until, virtualWorld } from '@coracle/test-clock'
import { expect, test } from 'vitest'
import { type Network, recoverMember, restoreBackup } from '../src/index.ts'
import { MAX_CALLERS } from '../src/protocol/messages.ts'
import { closeAll, type Machine, startAll, startFleet } from './machines.ts'
import { withBlackHoles, withDelay, withDns, withReplies, withUnreachable } from './networks.ts'
import { COMMAND } from './support.ts'

const count = async ({ member }: Machine) => (await member.node.propose(COMMAND)).result
const crashAll = (machines: readonly Machine[]) =>
  Promise.all(machines.map(({ member }) => member.node[Symbol.asyncDispose]()))
const warns = (machine: Machine, words: RegExp) =>
  until(`${machine.address} warns`, () => words.test(machine.warnings))

const sleep = (ms: number) => virtualWorld().clock.sleep(ms)
const countBootstraps = ({ events }: Machine) =>
  events.filter(({ type }) => type === 'founded').length

/** Sends a request to `to` on behalf of an unreachable process that has data. */
function announcer(network: Network, address: string, to: string) {
  const id = `absent-${address}`
  const reply = () => Promise.reject(new Error('unreachable'))
  const port = network.attach({ id, address: id, timeoutMs: 5_000, reply })
  return (process = id): Promise<string> => {
    const from = { id, address, process, phase: 'checking', isPreferred: false }
    const request = { type: 'announce', cluster: 'coracle', from, peer: { id, address } }
    return port.request(to, JSON.stringify(request))
  }
}

const addressesOf = (length: number) => Array.from({ length }, (_, at) => `x${at}`)

/** Starts a five-member cluster and commits 20 commands. */
async function startFive() {
  const { machines, network } = await startFleet()
  const [a, b, c, d, e, f] = machines
  await startAll([d, e])
  for (let calls = 0; calls < 20; calls += 1) await count(a)
  await sleep(1_000)
  return { a, b, c, d, e, f, network }
}

test('a newly bootstrapped cluster fails its readiness check if a recovered member of the old cluster contacts it', async () => {
  const { a, b, c, d, e } = await startFive()
  await closeAll([a, b, c, d, e])
  for (const founder of [a, b, c]) founder.wipe()
  await recoverMember({ storage: d.open() })
  await startAll([a, b, c])
  for (let calls = 0; calls < 50; calls += 1) await count(a)
  await expect(d.start()).rejects.toThrow(/stop all of a, b, c, then move .* before them/)
  expect(a.warnings).toMatch(
    /has recovered data from another cluster. This cluster was bootstrapped empty/,
  )
  expect([a, b, c].map(({ member }) => member.health().isReady)).toEqual([false, false, false])

  await closeAll([a, b, c])
  for (const founder of [a, b, c]) founder.wipe()
  await startAll([d, a, b, c])
  expect(await count(a)).toBe(21)
})

test('wiped members wait for the recovered member instead of bootstrapping a new cluster', async () => {
  const { a, b, c, d, e } = await startFive()
  await closeAll([a, b, c, d, e])
  await recoverMember({ storage: d.open() })
  const storage = d.open()
  for (const machine of [b, c, d, e]) machine.wipe()
  const others = startAll([b, c, d, e])
  await sleep(10_000)
  await Promise.all([a.start({ storage }), others])
  expect(await count(d)).toBe(21)
})

test('initial members with empty disks join a recovered member instead of bootstrapping', async () => {
  const { a, b, c, d, e, network } = await startFive()
  await closeAll([a, b, c, d, e])
  for (const founder of [a, b, c]) founder.wipe()
  await recoverMember({ storage: d.open() })
  const recovered = d.start({ network: withBlackHoles(network) })
  await sleep(100)
  await Promise.all([recovered, startAll([a, b, c])])
  expect(await count(a)).toBe(21)
})

test('wiped members keep waiting for a recovered member whose startup checks are slow', async () => {
  const { a, b, c, d, e, network } = await startFive()
  await closeAll([a, b, c, d, e])
  for (const founder of [a, b, c]) founder.wipe()
  await recoverMember({ storage: d.open() })
  let delayMs = 1
  const starts = [d.start({ network: withDelay(network, () => delayMs) }), startAll([a, b, c])]
  await sleep(1_000)
  delayMs = 60_000
  await sleep(50_000)
  delayMs = 1
  await Promise.all(starts)
  expect(a.warnings).toMatch(/waiting for the startup checks of d/)
  expect(await count(a)).toBe(21)
})

test('wiped members keep waiting for a survivor that is then restored from a backup', async () => {
  const { a, b, c, d, e, network } = await startFive()
  const backup = await buffer(a.member.backup())
  await crashAll([a, b, c, e])
  for (const founder of [a, b, c]) founder.wipe()
  const founders = startAll([a, b, c])
  await sleep(10_000)
  await crashAll([d])
  d.wipe()
  await restoreBackup(backup, { storage: d.open() })
  let delayMs = 1
  const restored = d.start({ network: withDelay(network, () => delayMs) })
  await sleep(1_000)
  delayMs = 20_000
  await sleep(18_000)
  delayMs = 1
  await Promise.all([founders, restored])
  expect(await count(a)).toBe(21)
})

test('wiped members do not bootstrap after two conflicting clusters have contacted them', async () => {
  const { a, b, c, d, e, network } = await startFive()
  await closeAll([a, b, c, d, e])
  for (const machine of [a, b, c, e]) machine.wipe()
  await recoverMember({ storage: d.open() })
  await d.start()
  await e.start({ founders: ['e'] })
  await e.member.close()
  await recoverMember({ storage: e.open() })
  await e.start()
  // Both clusters make contact while the first probes are in flight, so neither is preferred.
  let delayMs = 2_000
  const founders = startAll([a, b, c], { network: withDelay(network, () => delayMs) })
  await warns(a, /to belong to one cluster/)
  delayMs = 1
  await sleep(10_000)
  await closeAll([d, e])
  await sleep(30_000)
  await Promise.all([d.start(), founders])
  expect(await count(a)).toBe(21)
})

test('wiped members do not bootstrap while a survivor restarts without a recovery', async () => {
  const { a, b, c, d, e, network } = await startFive()
  await crashAll([a, b, c, d, e])
  for (const founder of [a, b, c]) founder.wipe()
  const survivor = d.start({ network: withBlackHoles(network) })
  await sleep(100)
  await Promise.race([survivor, startAll([a, b, c]), sleep(30_000)])
  expect(a.events.filter(({ type }) => type === 'founded')).toHaveLength(1)
  expect(a.warnings).toMatch(/waiting for a leader to add this member/)
})

test('a wiped member names the peers whose logs explain why it is not added', async () => {
  const { a, b, c, d, e } = await startFive()
  await crashAll([a, b, c, e])
  for (const founder of [a, b, c]) founder.wipe()
  await Promise.race([startAll([a, b, c]), sleep(30_000)])
  expect(a.warnings).toMatch(/a leader to add this member.*see the log of b or c or d/)
  expect(d.warnings).toMatch(/has lost its data.*recoverMember/)
})

test('a member does not join a cluster that appeared in DNS only briefly', async () => {
  const { a, b, c, d, e, f, network } = await startFive()
  await e.member.leave()
  e.wipe()
  await e.start({ founders: ['e'], join: ['service'] })
  let found = ['a', 'e']
  const joined = f.start({
    founders: [],
    join: ['service'],
    network: withDns(network, () => found),
  })
  await warns(f, /to belong to one cluster/)
  found = ['a']
  await crashAll([a, b, c, d])
  await sleep(10_000)
  await Promise.all([joined, startAll([a, b, c, d])])
  expect(await count(f)).toBe(21)
})

/** Starts f as the only initial member, while DNS lists two unrelated clusters. */
async function startBetweenClusters() {
  const { machines, network } = await startFleet()
  const [, , , d, e, f] = machines
  for (const other of [d, e]) await other.start({ founders: [other.address] })
  const dns = { lookUp: () => Promise.resolve(['d', 'e']) }
  const options = {
    founders: ['f'],
    join: ['service'],
    network: withDns(network, () => dns.lookUp()),
  }
  const kill = f.startWaiting(options)
  await warns(f, /to belong to one cluster/)
  return { d, e, f, dns, options, kill }
}

test('conflicting clusters that still respond stop blocking bootstrap when DNS no longer lists them', async () => {
  const { f, dns } = await startBetweenClusters()
  dns.lookUp = () => Promise.resolve([])
  await sleep(10_000)
  expect(await count(f)).toBe(1)
})

test('conflicting clusters that crash and drop out of DNS block bootstrap until a restart', async () => {
  const { d, e, f, dns, options, kill } = await startBetweenClusters()
  dns.lookUp = () => Promise.resolve([])
  await crashAll([d, e])
  await sleep(30_000)
  expect(f.warnings).toMatch(/d or e, where its cluster was seen.*restart this member/)
  await kill()
  await f.start(options)
  expect(await count(f)).toBe(1)
})

test('conflicting clusters keep blocking bootstrap while DNS fails', async () => {
  const { f, dns } = await startBetweenClusters()
  dns.lookUp = () => Promise.reject(new Error('EAI_AGAIN'))
  await sleep(30_000)
  expect(countBootstraps(f)).toBe(0)
})

test.each(['crashes', 'fails to resolve'])(
  'a member does not choose between two clusters when one %s',
  async (fault) => {
    const { machines, network } = await startFleet()
    const [, , , d, e, f] = machines
    for (const other of [d, e]) await other.start({ founders: [other.address] })
    let lookUp = () => Promise.resolve(['d'])
    const dns = withDns(network, () => lookUp())
    const kill = f.startWaiting({ founders: ['e'], join: ['service'], network: dns })
    await warns(f, /to belong to one cluster.*restart this member/)
    if (fault === 'crashes') await crashAll([d])
    else lookUp = () => Promise.reject(new Error('EAI_AGAIN'))
    await sleep(10_000)
    await kill()
    expect(e.member.health().members).toHaveLength(1)
  },
)

test('a member without a leader contacts initial members more often than the bootstrap delay', async () => {
  const { a, b, c, d, e, network } = await startFive()
  let polls = 0
  await d.member.close()
  await d.start({
    network: withReplies(network, (reply, address) => {
      if (address === a.address) polls += 1
      return reply
    }),
  })
  await crashAll([b, c, e])
  await sleep(10_000)
  polls = 0
  await sleep(30_000)
  // Every 1.5 election timeouts. The bootstrap delay is two.
  expect(polls).toBe(20)
})

test.each([
  ['this release', (reply: string) => reply],
  ['release 0.2', (reply: string) => JSON.stringify({ ...JSON.parse(reply), from: undefined })],
])(
  'initial members of %s join a recovered cluster if they are wiped after restarting with old data',
  async (_, edit) => {
    const { a, b, c, d, e, network } = await startFive()
    await closeAll([a, b, c, d, e])
    await recoverMember({ storage: d.open() })
    await d.start({ network: withReplies(network, edit) })
    // The delay lets the leader poll each removed member before that member detects its removal.
    const slow = { network: withDelay(network, () => 2_000) }
    await Promise.all(
      [a, b, c].map((old) => expect(old.start(slow)).rejects.toMatchObject({ code: 'REMOVED' })),
    )
    for (const founder of [a, b, c]) founder.wipe()
    await startAll([a, b, c])
    expect(await count(a)).toBe(21)
  },
)

test('a cluster restored from a backup stays ready when a member of the old cluster contacts it', async () => {
  const { a, b, c, d, e } = await startFive()
  const backup = await buffer(a.member.backup())
  for (let calls = 0; calls < 20; calls += 1) await count(a)
  await closeAll([a, b, c, d, e])
  for (const founder of [a, b, c]) founder.wipe()
  await recoverMember({ storage: d.open() })
  await restoreBackup(backup, { storage: a.open() })
  await startAll([a, b, c])
  await expect(d.start()).rejects.toMatchObject({ code: 'WRONG_STORAGE' })
  const warnings = [expect.stringMatching(/^d lists this member/)]
  expect(b.member.health()).toMatchObject({ isReady: true, warnings })
  d.wipe()
  await d.start()
  expect(b.member.health().warnings).toEqual([])
})

test('a restored member that has seen the original cluster starts only after a restart', async () => {
  const { a, b, c, d, e } = await startFive()
  const backup = await buffer(a.member.backup())
  for (const founder of [a, b, c]) {
    await founder.member.close()
    founder.wipe()
  }
  await restoreBackup(backup, { storage: a.open() })
  const kill = a.startWaiting()
  await warns(
    a,
    / to stop, because another cluster is running .* stop all of [b-e](, [b-e])+, then move/,
  )
  await closeAll([d, e])
  const others = startAll([b, c])
  await sleep(30_000)
  await kill()
  await Promise.all([a.start(), others])
  expect(await count(b)).toBe(21)
})

test('two members restored from the same backup both report a cluster conflict', async () => {
  const { a, b, c, d, e } = await startFive()
  const backup = await buffer(a.member.backup())
  await closeAll([a, b, c, d, e])
  for (const machine of [a, b, c, d, e]) machine.wipe()
  for (const machine of [d, e]) await restoreBackup(backup, { storage: machine.open() })
  const starts = [a, b, c, d, e].map((machine) => machine.start())
  await Promise.race([
    Promise.all([warns(d, /waiting for e to stop/), warns(e, /waiting for d to stop/)]),
    ...starts,
  ])
  expect([d, e].map(({ member }) => member.health().isReady)).toEqual([false, false])
})

test('a recovered member does not start until a peer with a longer log is wiped', async () => {
  const { a, b, c, d, e } = await startFive()
  await e.member.close()
  await count(a)
  await d.member.node.read()
  await crashAll([a, b, c])
  for (let calls = 0; calls < 2; calls += 1) await recoverMember({ storage: e.open() })
  const recovered = e.start()
  await warns(e, /they have newer logs: the log of d ends in term \d+ at index \d+/)
  await d.member.close()
  d.wipe()
  await Promise.all([recovered, d.start()])
  expect(await count(e)).toBe(21)
})

/** Recovers c by mistake, and lets it see that a and b have committed 21 commands. */
async function recoverByMistake() {
  const { machines } = await startFleet()
  const [a, b, c] = machines
  await count(a)
  await c.member.node.read()
  await c.member.close()
  await recoverMember({ storage: c.open() })
  for (let calls = 0; calls < 20; calls += 1) await count(a)
  const kill = c.startWaiting()
  await warns(c, /they still form a majority/)
  return { a, b, c, kill }
}

test('a member recovered by mistake keeps waiting while the old majority restarts', async () => {
  const { a, b, kill } = await recoverByMistake()
  await closeAll([a, b])
  await sleep(30_000)
  await startAll([a, b])
  expect(await count(a)).toBe(22)
  await kill()
})

test('a recovered member that has seen a majority needs a second recovery, even after a restart', async () => {
  const { a, b, c, kill } = await recoverByMistake()
  await closeAll([a, b])
  await kill()
  const killAgain = c.startWaiting()
  await sleep(30_000)
  expect(c.warnings).toMatch(/confirmation of its recovery.*run the recovery again/)
  await killAgain()
  await recoverMember({ storage: c.open() })
  await c.start()
  expect(await count(c)).toBe(2)
})

test('a second recovery does not override a majority that is still running', async () => {
  const { a, c, kill } = await recoverByMistake()
  await kill()
  await recoverMember({ storage: c.open() })
  const killAgain = c.startWaiting()
  await sleep(30_000)
  await killAgain()
  expect(await count(a)).toBe(22)
})

test('a recovered member waits for an old majority that makes contact but is unreachable', async () => {
  const { machines, network } = await startFleet()
  const [a, b, c] = machines
  await c.member.close()
  await recoverMember({ storage: c.open() })
  await count(a)
  const kill = c.startWaiting({ network: withUnreachable(network, ['a', 'b']) })
  await sleep(15_000)
  expect(await count(a)).toBe(2)
  await closeAll([a, b])
  await sleep(10_000)
  expect(c.warnings).toMatch(/previous cluster may still be running.*restart this member/)
  await kill()
  await c.start()
})

test('a recovered member remembers a majority that responded only during a slow DNS lookup', async () => {
  const { machines, network } = await startFleet()
  const [a, b, c] = machines
  await crashAll([a, b, c])
  await recoverMember({ storage: c.open() })
  await startAll([a, b], { network: withUnreachable(network, ['c']) })
  const slow = withDns(network, () => sleep(5_000).then(() => []))
  const kill = c.startWaiting({ join: ['service'], network: slow })
  await sleep(3_000)
  await crashAll([a, b])
  await sleep(10_000)
  await kill()
  expect(c.warnings).toMatch(/they still form a majority/)
})

test('an old majority that exits as removed does not block a restart in the recovered cluster', async () => {
  const { machines, network } = await startFleet()
  const [a, b, c, d, e] = machines
  await crashAll([a, b, c])
  await recoverMember({ storage: c.open() })
  await startAll([c, d, e])
  await d.member.close()
  const slow = { network: withDelay(network, () => 1_000) }
  const exits = [a, b].map((old) =>
    expect(old.start(slow)).rejects.toMatchObject({ code: 'REMOVED' }),
  )
  await sleep(100)
  await Promise.race([Promise.all([d.start(), ...exits]), sleep(30_000)])
  expect(await count(d)).toBe(1)
})

test('a recovered member detects an old majority that starts while its probes are timing out', async () => {
  const { machines, network } = await startFleet()
  const [a, b, c] = machines
  await crashAll([a, b, c])
  await recoverMember({ storage: c.open() })
  const kill = c.startWaiting({ network: withBlackHoles(network) })
  // The last round of probes before the startup delay ends is now in flight.
  await sleep(4_500)
  await startAll([a, b])
  await sleep(10_000)
  expect(c.warnings).toMatch(/they still form a majority/)
  await kill()
})

test('a recovered member detects a restarted old majority when its list of callers is full', async () => {
  const { machines, network } = await startFleet()
  const [a, b, c] = machines
  await crashAll([a, b, c])
  await recoverMember({ storage: c.open() })
  const kill = c.startWaiting({ network: withBlackHoles(network) })
  await sleep(10)
  for (const address of ['a', 'b', ...addressesOf(MAX_CALLERS - 2)])
    await announcer(network, address, 'c')()
  await sleep(4_500)
  await startAll([a, b])
  await sleep(10_000)
  expect(c.warnings).toMatch(/they still form a majority/)
  await kill()
})

test.each([1, MAX_CALLERS + 1])(
  '%i callers that never respond to a probe block bootstrap until a restart',
  async (callers) => {
    const { machines, network } = await startFleet()
    const f = machines[5]
    const kill = f.startWaiting({ founders: ['f'] })
    await sleep(10)
    for (const address of addressesOf(callers)) await announcer(network, address, 'f')()
    await sleep(30_000)
    expect(f.warnings).toMatch(/waiting for x0.*where its cluster was seen/)
    await kill()
    await f.start({ founders: ['f'] })
  },
)

test('a removed member in a crash loop does not block the restart of a voter', async () => {
  const { machines, network } = await startFleet({ voters: 5 })
  const [a, b, c, d, e, f] = machines
  await startAll([d, e])
  const learner = { founders: [], join: ['d'] }
  await f.start(learner)
  await sleep(2_000)
  await crashAll([f])
  await a.member.remove(f.member.node.id)
  await sleep(2_000)
  await crashAll([a, b, c])
  const slow = { network: withUnreachable(network, ['b', 'c']) }
  const crashLoop = async (): Promise<void> => {
    for (let starts = 0; starts < 15; starts += 1) {
      await expect(f.start({ ...learner, ...slow })).rejects.toMatchObject({ code: 'REMOVED' })
      await sleep(2_000)
    }
  }
  const looping = crashLoop()
  await sleep(2_300)
  expect(await Promise.race([a.start(slow), looping])).toBeDefined()
  expect(a.warnings).toMatch(/waiting for a reply from f/)
  await looping
})

test('a member does not join a cluster that DNS listed only during its startup checks', async () => {
  const { a, b, c, d, e, f, network } = await startFive()
  await e.member.leave()
  e.wipe()
  const other = { founders: ['e'], join: ['service'] }
  await e.start(other)
  await crashAll([a, b, c, d, e])
  const restarted = e.start({ ...other, network: withBlackHoles(network) })
  let found = ['a', 'e']
  const joined = f.start({
    founders: [],
    join: ['service'],
    network: withDns(network, () => found),
  })
  await sleep(1_000)
  found = ['a']
  await restarted
  await sleep(10_000)
  await Promise.all([joined, startAll([a, b, c, d])])
  expect(await count(f)).toBe(21)
})

test('wiped members join a restored member that made contact before DNS dropped it', async () => {
  const { a, b, c, d, e, network } = await startFive()
  const backup = await buffer(a.member.backup())
  await crashAll([a, b, c, d, e])
  for (const machine of [a, b, c, d]) machine.wipe()
  await restoreBackup(backup, { storage: d.open() })
  let found = ['a', 'b', 'c', 'd']
  const options = { join: ['service'], network: withDns(network, () => found) }
  const starts = [d.start({ ...options, founders: [] }), startAll([a, b, c], options)]
  await sleep(1_500)
  found = []
  await Promise.all(starts)
  expect(await count(a)).toBe(21)
})

test('a member does not join a cluster that reuses an address during a DNS outage', async () => {
  const { machines, network } = await startFleet()
  const [a, , , , e, f] = machines
  await count(a)
  let lookUp = () => Promise.resolve(['e'])
  const joined = f.start({
    founders: [],
    join: ['service'],
    network: withDns(network, () => lookUp()),
  })
  await sleep(2_000)
  lookUp = () => Promise.reject(Object.assign(new Error('EAI_AGAIN'), { code: 'EAI_AGAIN' }))
  await sleep(10_000)
  await e.start({ founders: ['e'] })
  await sleep(10_000)
  lookUp = () => Promise.resolve(['a'])
  await joined
  expect(await count(f)).toBe(2)
})

test('a crash loop at another address does not hide an old majority from a recovered member', async () => {
  const { machines, network } = await startFleet()
  const [a, b, c] = machines
  await crashAll([a, b, c])
  await recoverMember({ storage: c.open() })
  const kill = c.startWaiting({ network: withBlackHoles(network) })
  await sleep(10)
  for (const address of ['a', 'b']) await announcer(network, address, 'c')()
  // The old majority starts during the last round that the crash loop can add.
  const announce = announcer(network, 'x', 'c')
  for (let restarts = 0; restarts < 12; restarts += 1) {
    await announce(`process-${restarts}`)
    await sleep(1_000)
  }
  await startAll([a, b])
  await sleep(10_000)
  expect(c.warnings).toMatch(/they still form a majority/)
  await kill()
})

test('a non-member that makes contact during a slow DNS lookup is probed in the same round', async () => {
  const { machines, network } = await startFleet({ voters: 5 })
  const [a, b, c, d] = machines
  await crashAll([c])
  await d.start()
  await sleep(2_000)
  await crashAll([a, b, d])
  const slow = withDns(network, () => sleep(5_000).then(() => ['a', 'b']))
  const restarted = c.start({ join: ['service'], network: slow })
  await sleep(100)
  await Promise.all([restarted, startAll([a, b, d])])
  expect(c.warnings).not.toMatch(/a reply from d/)
})

test('wiped members do not bootstrap while a restarting survivor waits for DNS', async () => {
  const { a, b, c, d, e, network } = await startFive()
  await crashAll([a, b, c, d, e])
  for (const founder of [a, b, c]) founder.wipe()
  const slow = withDns(network, () => sleep(5_000).then(() => []))
  const survivor = d.start({ join: ['service'], network: slow })
  await sleep(100)
  await Promise.race([Promise.all([survivor, startAll([a, b, c])]), sleep(30_000)])
  expect(countBootstraps(a)).toBe(1)
})

test('wiped members keep waiting for a restored survivor when a second survivor is wiped', async () => {
  const { a, b, c, d, e, network } = await startFive()
  const backup = await buffer(a.member.backup())
  await crashAll([a, b, c])
  for (const founder of [a, b, c]) founder.wipe()
  const founders = startAll([a, b, c])
  await sleep(10_000)
  await crashAll([d, e])
  for (const survivor of [d, e]) survivor.wipe()
  await restoreBackup(backup, { storage: d.open() })
  let delayMs = 1
  const restored = d.start({ network: withDelay(network, () => delayMs) })
  await sleep(1_000)
  delayMs = 20_000
  await sleep(5_000)
  const wiped = e.start()
  await sleep(13_000)
  delayMs = 1
  await Promise.all([founders, restored, wiped])
  expect(await count(a)).toBe(21)
})
