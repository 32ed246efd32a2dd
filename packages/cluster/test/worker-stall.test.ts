import type { NodeStatus, RaftNode } from '@coracle/raft-core'
import { virtualTime } from '@coracle/test-clock'
import { expect, onTestFinished, test, vi } from 'vitest'
import { leadOperation } from '../src/member/lead.ts'
import { Lifetime } from '../src/member/lifetime.ts'
import type { Network } from '../src/network/network.ts'
import { resolveSettings } from '../src/options.ts'
import { StallDetector } from '../src/thread/main/stall-detector.ts'
import type { ToMain } from '../src/thread/shared/calls.ts'
import { ProposalGate } from '../src/thread/worker/proposal-gate.ts'
import { shareNetwork } from '../src/thread/worker/remote-options.ts'
import { COMMAND } from './support.ts'

/** A member's context in virtual time. `pause` advances the clock without running any timers. */
function newContext() {
  const time = virtualTime()
  let pausedMs = 0
  const environment = { ...time, now: () => time.now() + pausedMs }
  const log = vi.fn()
  const settings = resolveSettings({ location: 'unused', address: 'a', environment, log })
  const lifetime = new Lifetime(environment)
  onTestFinished(() => lifetime.end(null))
  return { settings, lifetime, environment, log, pause: (ms: number) => (pausedMs += ms) }
}

function detectStalls(role: string, voters: string[], electionTicks = 10) {
  const context = newContext()
  const worker = { beat: 0 }
  const stalls = new StallDetector({
    ...context,
    heartbeat: { read: () => worker.beat },
    status: { read: () => ({ role, membership: { voters } }) as unknown as NodeStatus },
    requests: { options: { ...context.settings.node, electionTicks } },
  })
  return { ...context, worker, stalls }
}

test.each([
  ['leader', ['a', 'b', 'c'], 10, 1_000],
  ['leader', ['a', 'b', 'c'], 20, 2_000],
  ['leader', ['a'], 10, 3_500],
  ['follower', ['a', 'b', 'c'], 10, 3_500],
])(
  'the status of a stalled %s among %j with %i election ticks expires after %i ms',
  async (role, voters, electionTicks, limitMs) => {
    const { lifetime, log, worker, stalls } = detectStalls(role, voters, electionTicks)
    await lifetime.sleep(limitMs - 50)
    expect(stalls.isStalled).toBe(false)
    await lifetime.sleep(100)
    expect(stalls.isStalled).toBe(true)
    worker.beat += 1
    await lifetime.sleep(100)
    expect(log.mock.calls).toMatchObject([
      [{ type: 'worker-thread-blocked' }],
      [{ type: 'worker-thread-resumed' }],
    ])
  },
)

test('a pause of the entire process is not reported as a stalled worker', async () => {
  const { lifetime, log, pause } = detectStalls('leader', ['a', 'b', 'c'])
  pause(60_000)
  await lifetime.sleep(250)
  expect(log).not.toHaveBeenCalled()
})

/** Sends one proposal through a gate, to a node that never completes it. */
function proposeThroughGate(term: number, ageMs = 0) {
  const context = newContext()
  const { environment } = context
  const caller = { isWaiting: true }
  const call = vi.fn(async (_: string, ids: number[]) => ({
    unwanted: caller.isWaiting ? [] : ids,
    atMs: environment.now(),
  }))
  const propose = vi.fn<RaftNode['propose']>(() => new Promise(() => {}))
  const node = { propose, async reconfigure() {} } as unknown as RaftNode
  const gate = new ProposalGate(node, { call } as unknown as ToMain, context)
  const approval = { id: 1, term, atMs: environment.now() - ageMs }
  context.lifetime.spawn(gate.propose({ command: COMMAND, approval }, {}))
  return { ...context, gate, caller, call, isWanted: propose.mock.calls[0]![1]!.isWanted! }
}

test('a slow proposal does not close the gate, and can be cancelled within its term', async () => {
  const { lifetime, gate, caller, isWanted } = proposeThroughGate(1)
  await lifetime.sleep(10_000)
  expect([gate.isOpen(1), isWanted()]).toEqual([true, true])
  caller.isWaiting = false
  await lifetime.sleep(400)
  expect(isWanted()).toBe(false)
})

test('after a stall, a proposal is not sent or retransmitted until it is approved again', async () => {
  const { lifetime, gate, pause, isWanted } = proposeThroughGate(1)
  expect(gate.isOpen(1)).toBe(true)
  pause(20_000)
  expect([gate.isOpen(1), isWanted()]).toEqual([false, false])
  await lifetime.sleep(1)
  expect([gate.isOpen(1), isWanted()]).toEqual([true, true])
})

test('a proposal that waited during a short stall is approved again', async () => {
  const { lifetime, gate, caller, isWanted } = proposeThroughGate(1, 500)
  caller.isWaiting = false
  expect(gate.isOpen(1)).toBe(false)
  await lifetime.sleep(1)
  expect(isWanted()).toBe(false)
})

test('the main thread learns of a new term before it approves proposals for that term', async () => {
  const { lifetime, gate, caller, call, isWanted } = proposeThroughGate(1)
  call.mockImplementationOnce(async () => {
    await lifetime.sleep(1)
    caller.isWaiting = false
    return { unwanted: [], atMs: 0 }
  })
  expect(gate.isOpen(2)).toBe(false)
  await lifetime.sleep(2)
  expect(call.mock.calls.map(([name]) => name)).toEqual(['statusChanged', 'findUnwanted'])
  expect(isWanted()).toBe(false)
})

test('renewal does not call isWanted for a proposal that is waiting for a leader', async () => {
  const { lifetime, call } = proposeThroughGate(0)
  await lifetime.sleep(10_000)
  expect(call).not.toHaveBeenCalled()
})

test('a peer request that timed out during a stall is not sent', () => {
  const request = vi.fn()
  const serve = vi.fn<(handlers: { requestPeer(request: object): unknown }) => void>()
  const main = { serve, notify() {} } as unknown as ToMain
  const network = shareNetwork({ attach: () => ({ request }) } as unknown as Network, main, () => 9)
  network.attach({ id: 'a', address: 'a', timeoutMs: 3, reply: async () => '' })
  const [handlers] = serve.mock.calls[0]!
  expect(() => handlers.requestPeer({ address: 'b', text: 'old', atMs: 6 })).toThrow('not sent')
  handlers.requestPeer({ address: 'b', text: 'new', atMs: 7 })
  expect(request.mock.calls).toEqual([['b', 'new']])
})

test('lead() does not start its task if leadership ended during the read barrier', async () => {
  const status = { role: 'leader', term: 1 }
  const node = {
    status: () => status,
    read: async () => (status.role = 'follower'),
    async *watch() {
      yield { ...status }
    },
  }
  const work = vi.fn()
  await leadOperation(node as unknown as RaftNode, newContext(), new AbortController().signal)(work)
  expect(work).not.toHaveBeenCalled()
})
