import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { setImmediate } from 'node:timers/promises'
import type { Worker } from 'node:worker_threads'
import { RaftError, type StateMachine, StorageError } from '@coracle/raft-core'
import { eventually, freeAddresses, until } from '@coracle/tooling-test-support'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { type LogEvent, type MemberOptions, readBackup } from '../src/index.ts'
import { COMMAND, startInRealTime } from './support.ts'

type Options = Partial<MemberOptions<number>>

async function newDirectory(): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'coracle-worker-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  return directory
}

async function start(options: Options = {}) {
  return await startInRealTime({ workerThread: true, location: await newDirectory(), ...options })
}

/** Builds the startup options for each member of a new cluster. */
async function plan(size: number, options: Options = {}): Promise<Options[]> {
  const founders = await freeAddresses(size)
  const shared = { founders, secret: 's'.repeat(32), ...options }
  return await Promise.all(
    founders.map(async (address) => ({ ...shared, address, location: await newDirectory() })),
  )
}

function machine(overrides: Partial<StateMachine<number>>): StateMachine<number> {
  return {
    durableIndex: 0,
    apply: (commands) => commands.map(({ index }) => index),
    async *snapshot() {},
    async restore() {},
    ...overrides,
  }
}

/** Blocks this thread until the condition holds. */
function blockUntil(condition: () => boolean): void {
  const never = new Int32Array(new SharedArrayBuffer(4))
  for (let polls = 0; !condition(); polls++) {
    if (polls === 10_000) throw new Error(`timed out waiting until ${String(condition)}`)
    Atomics.wait(never, 0, 0, 5)
  }
}

test('each proposal gets its own result, even with one entry per batch', async () => {
  const { node } = await start({ stateMachine: machine({}), maxApplyBytes: 1 })
  const applied = await Promise.all(Array.from({ length: 300 }, () => node.propose(COMMAND)))
  expect(applied.map(({ result }) => result)).toEqual(applied.map(({ index }) => index))
  expect(node.status().appliedIndex).toBe(applied.at(-1)!.index)
})

test('a proposal with isCommitEnough resolves while the state machine is blocked', async () => {
  let resume = (): void => {}
  const blocked = new Promise<void>((resolve) => (resume = resolve))
  const apply: StateMachine<number>['apply'] = (commands) =>
    blocked.then(() => commands.map(({ index }) => index))
  const { node } = await start({ stateMachine: machine({ apply }) })
  const { result } = await node.propose(COMMAND, { isCommitEnough: true }).finally(resume)
  expect(result).toBeUndefined()
})

test('status().appliedIndex never lags behind the state machine', async () => {
  let last = 0
  const stateMachine = machine({ apply: (commands) => commands.map(({ index }) => (last = index)) })
  const { node } = await start({ stateMachine, maxApplyBytes: 1 })
  // Measure when a proposal resolves. At that point the main thread has applied the next batch, but
  // the worker's applied index does not include it yet.
  const measureLag = () => node.propose(COMMAND).then(() => last - node.status().appliedIndex)
  expect(Math.max(...(await Promise.all(Array.from({ length: 20 }, measureLag))))).toBe(0)
})

test('proposals keep their call order across leader changes, with or without a signal', async () => {
  const plans = await plan(3)
  const members = await Promise.all(
    plans.map((each) => start({ ...each, stateMachine: machine({}) })),
  )
  const { node } = members[0]!
  const transfer = () =>
    eventually(() =>
      members.find((each) => each.node.status().role === 'leader')!.node.transferLeadership(),
    )
  const proposals: Promise<{ readonly index: number }>[] = []
  for (let round = 0; round < 3; round++) {
    const transferred = transfer()
    for (let at = 0; at < 100; at++) {
      proposals.push(
        node.propose(COMMAND, at % 3 === 0 ? { signal: new AbortController().signal } : {}),
      )
      await setImmediate()
    }
    await transferred
  }
  const indexes = (await Promise.all(proposals)).map(({ index }) => index)
  expect(indexes).toEqual(indexes.toSorted((a, b) => a - b))
})

test('status().appliedTerm advances with the state machine, and not with the term', async () => {
  const [first, second, third] = await plan(3)
  let release!: () => void
  const released = new Promise<void>((resolve) => {
    release = resolve
  })
  const lags: number[] = []
  const stateMachine = machine({
    async apply(commands) {
      await released
      // Measure before the worker can learn that this batch is applied.
      const { term } = commands.at(-1)!
      process.nextTick(() => lags.push(term - lagging.node.status().appliedTerm))
      return commands.map(({ index }) => index)
    },
  })
  const [a, b, lagging] = await Promise.all([
    start(first),
    start(second),
    start({ ...third, stateMachine }),
  ])
  onTestFinished(release)
  const elect = ({ node }: typeof a) =>
    eventually(async () => {
      const leader = [a, b, lagging].find((each) => each.node.status().role === 'leader')
      if (leader?.node !== node) await leader?.node.transferLeadership(node.id)
      expect(node.status().role).toBe('leader')
    })
  await elect(a)
  const before = await a.node.propose(COMMAND)
  await until('the command is committed', () => lagging.node.status().commitIndex >= before.index)
  await elect(b)
  const after = await b.node.propose(COMMAND)
  await until('the command is committed', () => lagging.node.status().commitIndex >= after.index)
  expect(lagging.node.status().appliedTerm).toBeLessThan(after.term)
  release()
  await until('both commands are applied', () => lags.length === 2)
  expect(lags).toEqual([0, 0])
})

test.each([
  ['has no prototype', Object.create(null) as unknown],
  ['cannot be cloned', { message: 'cancelled', name() {}, stack: [() => {}] }],
])('aborting a request with a reason that %s does not affect other requests', async (_, reason) => {
  const { node } = await start()
  const reading = new AbortController()
  const read = node.read({ consistency: { atLeast: 1_000 }, signal: reading.signal })
  reading.abort(reason)
  await expect(read).rejects.toBe(reason)
  expect((await node.propose(COMMAND)).result).toBe(1)
})

test('errors from the worker thread keep their class and code', async () => {
  const location = await newDirectory()
  const { node } = await start({ location, maxCommandBytes: 10, maxPendingProposals: 1 })
  const isWanted = vi.fn(() => true)
  await expect(node.propose(new Uint8Array(11), { isWanted })).rejects.toMatchObject({
    constructor: RaftError,
    code: 'PROPOSAL_TOO_LARGE',
  })
  expect(isWanted).not.toHaveBeenCalled()
  await expect(node.reconfigure({ tickMs: -1 })).rejects.toThrow(RangeError)
  await expect(node.transferLeadership(isWanted as never)).rejects.toThrow(TypeError)
  await expect(start({ location })).rejects.toMatchObject({
    constructor: StorageError,
    code: 'LOCKED',
    location,
  })
  expect(await Promise.allSettled([node.propose(COMMAND), node.propose(COMMAND)])).toMatchObject([
    { value: { result: 1 } },
    { reason: { code: 'PROPOSAL_DROPPED' } },
  ])
})

test("aborted startup and aborted requests reject with the signal's reason", async () => {
  const [options] = await plan(2)
  const starting = new AbortController()
  const log = ({ type }: LogEvent) => type === 'waiting' && starting.abort('reason')
  await expect(start({ ...options, log, signal: starting.signal })).rejects.toBe('reason')
  const { node } = await start({ location: options!.location! })
  const reading = new AbortController()
  const read = node.read({ consistency: { atLeast: 1_000 }, signal: reading.signal })
  reading.abort('reason')
  await expect(read).rejects.toBe('reason')
})

test('a state machine failure stops the member with the original error', async () => {
  const error = new (class extends Error {})('broken')
  const member = await start({ stateMachine: machine({ apply: () => Promise.reject(error) }) })
  await expect(member.node.propose(COMMAND)).rejects.toMatchObject({ code: 'STOPPED' })
  expect(await member.stopped).toBe(error)
})

describe.for([true, false])('with workerThread: %s', (workerThread) => {
  const error = new Error('broken')

  test('a call after close() rejects without effect', async () => {
    const member = await start({ workerThread })
    await member.close()
    const noEffect = { code: 'STOPPED', reason: 'no-effect' }
    await expect(member.node.propose(COMMAND)).rejects.toMatchObject(noEffect)
    await expect(member.node.read()).rejects.toMatchObject(noEffect)
  })

  test('close() resolves after a proposal has failed in apply', async () => {
    const stateMachine = machine({ apply: () => Promise.reject(error) })
    const member = await start({ stateMachine, workerThread })
    await expect(member.node.propose(COMMAND)).rejects.toMatchObject({ code: 'STOPPED' })
    await member.close()
    expect(await member.stopped).toBe(error)
  })

  test('close() resolves in the event loop iteration after apply has thrown', async () => {
    let onApply = (): void => {}
    const applied = new Promise<void>((resolve) => (onApply = resolve))
    const stateMachine = machine({ apply: () => (onApply(), Promise.reject(error)) })
    const member = await start({ stateMachine, workerThread })
    const proposing = member.node.propose(COMMAND).catch(() => {})
    await applied
    await setImmediate()
    await Promise.all([member.close(), proposing])
    expect(await member.stopped).toBe(error)
  })

  test('close() resolves after another error has stopped the node', async () => {
    const member = await start({ stateMachine: machine({ apply: () => [] }), workerThread })
    await expect(member.node.propose(COMMAND)).rejects.toMatchObject({ code: 'STOPPED' })
    await member.close()
    expect(await member.stopped).toBeInstanceOf(Error)
  })
})

test('a worker crash stops the member and releases its port and directory', async () => {
  const [options] = await plan(1)
  const spawned = new Promise<Worker>((resolve) => process.once('worker', resolve))
  const member = await start(options)
  await member.node.propose(COMMAND)
  const leading = member.lead(({ signal }) => until(() => signal.aborted))
  const read = member.node
    .read({ consistency: { atLeast: 1_000 } })
    .catch((error: unknown) => error)
  await (await spawned).terminate()
  expect((await member.stopped)?.message).toMatch(/worker thread failed/)
  expect(await read).toMatchObject({ code: 'STOPPED' })
  expect(await member.fetchHealth()).toMatchObject({ isReady: false, leader: null })
  await leading
  expect((await (await start(options)).node.propose(COMMAND)).result).toBe(2)
})

test('fetchHealth() returns the cached health report if the worker does not respond', async () => {
  const spawned = new Promise<Worker>((resolve) => process.once('worker', resolve))
  const member = await start({ requestTimeoutTicks: 80 })
  const worker = await spawned
  vi.spyOn(worker, 'postMessage').mockImplementation(() => {})
  expect(await member.fetchHealth()).toMatchObject({ id: member.node.id })
  const pending = member.fetchHealth()
  await worker.terminate()
  expect(await pending).toMatchObject({ isReady: false })
})

test('no command is applied while a snapshot is streamed from mutable state', async () => {
  let last = 0
  const stateMachine = machine({
    apply: (commands) => commands.map(({ index }) => (last = index)),
    async *snapshot() {
      for (let at = 0; at < 40; at++) yield new Uint8Array(200_000).fill(last)
    },
  })
  const member = await start({ stateMachine })
  const write = async () => {
    for (let at = 0; at < 100; at++) await member.node.propose(COMMAND)
  }
  const [backup] = await Promise.all([buffer(member.backup()), write()])
  let state: Buffer = Buffer.alloc(0)
  await readBackup(
    backup,
    machine({ restore: async (chunks) => void (state = await buffer(chunks)) }),
  )
  expect(state.equals(Buffer.alloc(8_000_000, state[0]))).toBe(true)
  // An abandoned backup must not block shutdown.
  await member.backup()[Symbol.asyncIterator]().next()
  await member.close()
  expect(await member.stopped).toBeNull()
})

test('commands are still applied while canSnapshot() returns false', async () => {
  let canSnapshot = false
  const stateMachine = machine({ canSnapshot: () => canSnapshot })
  const { node } = await start({ stateMachine, snapshotEntries: 1 })
  const { index } = await node.propose(COMMAND)
  await expect(node.snapshot()).rejects.toMatchObject({ code: 'UNAVAILABLE' })
  canSnapshot = true
  await until(() => node.status().snapshotIndex === index)
})

test.each([true, false])(
  'members with and without a worker thread can form a cluster (workerThread on the joining member: %s)',
  async (workerThread) => {
    const [options] = await plan(1, { keepEntries: 0, voters: 1 })
    const { node } = await start({ ...options, workerThread: !workerThread })
    await node.propose(COMMAND)
    await node.snapshot()
    const [address = ''] = await freeAddresses(1)
    const joined = await start({
      ...options,
      address,
      location: await newDirectory(),
      workerThread,
    })
    expect(joined.node.status().snapshotIndex).toBeGreaterThan(0)
    expect((await joined.node.propose(COMMAND)).result).toBe(2)
    await joined.leave()
    expect(await joined.stopped).toMatchObject({ code: 'REMOVED' })
  },
)

test('isWanted can cancel a proposal that was queued while there was no leader', async () => {
  const options = await plan(2, { handOver: false })
  const [first, second] = await Promise.all(options.map(start))
  const { node } = first!
  await second!.close()
  await until(() => node.status().leader === null)
  const isWanted = vi.fn(() => false)
  const outcomes = Promise.allSettled(
    [{ isWanted }, { isWanted: () => true }, {}].map((how) => node.propose(COMMAND, how)),
  )
  await node.reconfigure({})
  expect(isWanted).not.toHaveBeenCalled()
  await start(options[1])
  expect(await outcomes).toMatchObject([
    { reason: { code: 'PROPOSAL_DROPPED' } },
    { value: { result: 1 } },
    { value: { result: 2 } },
  ])
})

test('changeMembership() passes its force option to the worker thread', async () => {
  const spawned = new Promise<Worker>((resolve) => process.once('worker', resolve))
  const { node } = await start()
  const postMessage = vi.spyOn(await spawned, 'postMessage')
  const removal = node.changeMembership([{ type: 'remove', id: node.id }], { force: true })
  await expect(removal).rejects.toThrow(RaftError)
  expect(JSON.stringify(postMessage.mock.calls)).toContain('"force":true')
})

test('a leader transfers leadership when its main thread hangs', async () => {
  const [one, two] = await plan(2)
  const types: string[] = []
  const log = ({ type }: LogEvent) => types.push(type)
  // Both members share the test's main thread, so both are blocked. Give only the first member a
  // short timeout, so that only its watchdog fires.
  const [preferred, other] = await Promise.all([
    start({ ...one, log, leaderPriority: 5, requestTimeoutTicks: 80 }),
    start(two),
  ])
  await until(() => preferred.node.status().role === 'leader')
  const warning = 'the main thread of this member is blocked'
  blockUntil(() => preferred.health().warnings.includes(warning))
  expect(preferred.health().isReady).toBe(false)
  blockUntil(() => other.node.status().role === 'leader')
  await until(() => types.includes('main-thread-resumed'))
  await eventually(async () => {
    expect(await preferred.node.reconfigure({})).toMatchObject({ leaderPriority: 5 })
    expect(preferred.health()).toMatchObject({ isReady: true, leader: preferred.node.id })
  })
})

test('a proposal of a lead() task that was blocked during a leader change is not forwarded', async () => {
  const [one, two] = await plan(2)
  const [preferred, other] = await Promise.all([
    start({ ...one, leaderPriority: 5, requestTimeoutTicks: 80 }),
    start(two),
  ])
  const { node } = preferred
  const stop = new AbortController()
  let outcome: unknown
  const work = async ({ signal }: { readonly signal: AbortSignal }): Promise<void> => {
    blockUntil(() => node.status().leader === other.node.id)
    const proposing = node.propose(COMMAND, { signal }).catch((error: unknown) => error)
    // Give the worker time to forward the proposal before this thread receives its messages.
    await new Promise((sent) => process.nextTick(sent))
    const resumeAt = performance.now() + 200
    blockUntil(() => performance.now() > resumeAt)
    outcome = await proposing
    stop.abort()
  }
  await preferred.lead(work, { signal: stop.signal })
  expect(outcome).toMatchObject({ code: 'NOT_LEADER' })
  expect(await node.propose(COMMAND)).toMatchObject({ result: 1 })
})
