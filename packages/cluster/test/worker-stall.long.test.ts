import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import type * as Threads from 'node:worker_threads'
import { freeAddresses, REAL_TICKS, until } from '@coracle/tooling-test-support'
import { expect, onTestFinished, test, vi } from 'vitest'
import type { LogEvent, MemberOptions, Member } from '../src/index.ts'
import { COMMAND, startInRealTime } from './support.ts'

const [RUNNING, STALL_REQUESTED, STALLED] = [0, 1, 2]
/** The state of each worker thread, in order of creation. */
const states = vi.hoisted((): Int32Array[] => [])

// Lets the tests block a worker, as a hung fsync does. Its clocks also get their own origin, as on
// Bun and Deno.
vi.mock('node:worker_threads', async (original) => {
  const threads = await original<typeof Threads>()
  const prelude = `
    const { workerData: state } = require('node:worker_threads')
    setInterval(() => {
      if (Atomics.compareExchange(state, 0, 1, 2) === 1) Atomics.wait(state, 0, 2)
    }, 1)
    const now = performance.now.bind(performance)
    performance.now = () => now() + 1e9
    process.uptime = () => -1e6;`
  class Worker extends threads.Worker {
    constructor(script: string, options: Threads.WorkerOptions) {
      const workerData = new Int32Array(new SharedArrayBuffer(4))
      super(prelude + script, { ...options, workerData })
      states.push(workerData)
    }
  }
  return { ...threads, Worker }
})

interface Started {
  readonly member: Member<number>
  readonly events: readonly string[]
  /** Blocks the member's worker thread, and returns a function that resumes it. */
  readonly stall: () => Promise<() => void>
}

async function start(options: Partial<MemberOptions<number>> = {}): Promise<Started> {
  const location = await mkdtemp(join(tmpdir(), 'coracle-stall-'))
  onTestFinished(() => rm(location, { recursive: true }))
  const events: string[] = []
  const log = ({ type }: LogEvent) => events.push(type)
  const starting = startInRealTime({ workerThread: true, location, log, ...options })
  const state = states.at(-1)!
  const resume = (): void => {
    Atomics.store(state, 0, RUNNING)
    Atomics.notify(state, 0)
  }
  onTestFinished(resume)
  const stall = async () => {
    Atomics.store(state, 0, STALL_REQUESTED)
    await until(() => Atomics.load(state, 0) === STALLED)
    return resume
  }
  return { member: await starting, events, stall }
}

/** Outlasts the election timeout of a standalone member, which is two ticks. */
const outlastApprovals = () => setTimeout(4 * REAL_TICKS.tickMs)

test('a member is ready even if the clocks of its threads have different origins', async () => {
  const { member } = await start()
  await until(() => member.health().isReady)
})

test('a stalled worker ends the lead() task and is reported until it resumes', async () => {
  const founders = await freeAddresses(2)
  const shared = { founders, secret: 's'.repeat(32), requestTimeoutTicks: 200 }
  const [{ member, events, stall }] = await Promise.all([
    start({ ...shared, address: founders[0]!, leaderPriority: 5 }),
    start({ ...shared, address: founders[1]!, leaderPriority: 0 }),
  ])
  let isLeading = false
  const leading = member.lead(async ({ signal }) => {
    isLeading = true
    await until(() => signal.aborted)
    isLeading = false
  })
  await until(() => isLeading)
  const resume = await stall()
  await until(() => !isLeading && events.at(-1) === 'worker-thread-blocked')
  expect(member.node.status()).toMatchObject({ role: 'follower', leader: null })
  const health = await member.fetchHealth()
  expect(health).toMatchObject({ isReady: false, leader: null, tolerance: 0 })
  expect(health.warnings).toContain('the Raft worker thread is unresponsive')
  expect(health.members.map(({ role }) => role)).not.toContain('leader')
  resume()
  await until(() => isLeading && member.health().isReady)
  expect(events).toContain('worker-thread-resumed')
  await member.close()
  await leading
})

test('proposals that were cancelled during a stall are not proposed afterwards', async () => {
  const { member, stall } = await start()
  const { node } = member
  const resume = await stall()
  let isWanted = true
  const aborter = new AbortController()
  const outcomes = Promise.allSettled([
    node.propose(COMMAND, { isWanted: () => isWanted }),
    node.propose(COMMAND, { signal: aborter.signal }),
    node.propose(COMMAND, { isWanted: () => true }),
    node.propose(COMMAND),
  ])
  await outlastApprovals()
  isWanted = false
  aborter.abort('timeout')
  resume()
  expect(await outcomes).toMatchObject([
    { reason: { code: 'PROPOSAL_DROPPED' } },
    { reason: 'timeout' },
    { value: { result: 1 } },
    { value: { result: 2 } },
  ])
})

test('membership changes that were cancelled during a stall are not made afterwards', async () => {
  const [address = '', other = ''] = await freeAddresses(2)
  const options = { address, founders: [address], secret: 's'.repeat(32), electionTicks: 2 }
  const { member, stall } = await start(options)
  const { node } = member
  await node.changeMembership([{ type: 'add-learner', peer: { id: 'b', address: other } }])
  const { membershipIndex } = node.status()
  const resume = await stall()
  let isWanted = true
  const aborter = new AbortController()
  const outcomes = Promise.allSettled([
    node.changeMembership([{ type: 'remove', id: 'b' }], { isWanted: () => isWanted }),
    member.remove('b', { signal: aborter.signal }),
  ])
  await outlastApprovals()
  isWanted = false
  aborter.abort('timeout')
  resume()
  expect(await outcomes).toMatchObject([
    { reason: { code: 'PROPOSAL_DROPPED' } },
    { reason: 'timeout' },
  ])
  await node.propose(COMMAND)
  expect(node.status().membershipIndex).toBe(membershipIndex)
})
