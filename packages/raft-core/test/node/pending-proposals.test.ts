import { describe, expect, test } from 'vitest'
import { RaftError } from '../../src/errors.ts'
import type { Batch } from '../../src/node/proposals/forwarded-batches.ts'
import { MetricRecorder } from '../../src/node/metrics/recorder.ts'
import { Proposals } from '../../src/node/proposals/proposals.ts'
import type { ProposeOptions } from '../../src/node/requests.ts'
import { SharedBudget } from '../../src/node/proposals/shared-budget.ts'
import { type NodeOptions, resolveOptions } from '../../src/options.ts'
import { macrotask, watchOutcome } from '../support/world.ts'

const KIB = 1 << 10
const URGENT = { isUrgent: true }

function open(options: Partial<NodeOptions> = {}, budget?: SharedBudget) {
  const proposals = new Proposals<string>(
    resolveOptions(options),
    new MetricRecorder(),
    budget?.createShare(),
  )
  const outcomes: ReturnType<typeof watchOutcome>[] = []
  return {
    proposals,
    propose(bytes: number, own: ProposeOptions = {}, deadline = 10) {
      outcomes.push(watchOutcome(proposals.propose(new Uint8Array(bytes), deadline, own)))
    },
    /** Appends the proposals that may be sent, and returns their sizes. */
    append(index: number, term = 2) {
      const taken = proposals.takeQueue()
      const sizes = taken.map(({ command }) => command.length)
      proposals.place(taken, { term, index })
      return sizes
    },
    forward(id: number, fields: Partial<Batch<string>> = {}) {
      const sent = { number: 1, after: 0, tick: 0 }
      const batch = { term: 2, order: null, deadline: 10, isTraceable: true, sent }
      proposals.forward(id, { ...batch, proposals: proposals.takeQueue(), ...fields })
    },
    /** The state or error code of each proposal. */
    async states() {
      await macrotask()
      return outcomes.map(({ state, error }) => (error() as RaftError | undefined)?.code ?? state())
    },
  }
}

describe('limits', () => {
  test.each([{ maxPendingProposals: 2 }, { maxPendingProposalBytes: 20 }])(
    'urgent proposals have twice the limit %o',
    async (limit) => {
      const { propose, states } = open(limit)
      for (const options of [{}, {}, {}, URGENT, URGENT, URGENT]) propose(10, options)
      const half = ['waiting', 'waiting', 'PROPOSAL_DROPPED']
      expect(await states()).toEqual([...half, ...half])
    },
  )

  test('only a proposal of up to 16 KiB is urgent, and bypasses the shared budget', async () => {
    const { propose, states } = open({}, new SharedBudget(10))
    propose(10)
    propose(16 * KIB, URGENT)
    propose(16 * KIB + 1, URGENT)
    propose(1)
    expect(await states()).toEqual(['waiting', 'waiting', 'PROPOSAL_DROPPED', 'PROPOSAL_DROPPED'])
  })

  test('queued, forwarded and appended proposals all count, until the node stops', async () => {
    const { proposals, propose, append, forward, states } = open()
    propose(1)
    append(3)
    propose(20)
    forward(1)
    propose(300)
    proposals.requeue(proposals.takeQueue())
    expect([proposals.size, proposals.bytes]).toEqual([3, 321])
    proposals.expire(0, null)
    proposals.stop(new RaftError('STOPPED', 'stopped'))
    expect([proposals.size, proposals.bytes]).toEqual([0, 0])
    expect(await states()).toEqual(Array(3).fill('STOPPED'))
  })

  test('appended commands are kept for a retry up to maxPendingProposalBytes', async () => {
    const { proposals, propose, append, states } = open({ maxPendingProposalBytes: 10 })
    for (const [at, bytes] of [4, 6, 1].entries()) {
      propose(bytes)
      append(3 + at)
    }
    proposals.appliedTerm(3)
    expect(await states()).toEqual(['waiting', 'waiting', 'PROPOSAL_DROPPED'])
    expect([proposals.size, append(4, 3)]).toEqual([2, [4, 6]])
  })
})

describe('pacing after an urgent proposal', () => {
  function openPaced() {
    const opened = open()
    opened.propose(0, URGENT)
    for (let n = 0; n < 30; n++) opened.propose(128 * KIB, {}, 1_000)
    opened.append(1)
    return opened
  }

  test('a full window holds back all but urgent proposals, even requeued ones', () => {
    const { proposals, propose, append } = openPaced()
    expect([proposals.canSend(2), proposals.bytes]).toEqual([false, 30 * 128 * KIB])
    propose(1, URGENT)
    proposals.requeue(proposals.takeQueue())
    expect([proposals.canSend(2), append(100), proposals.canSend(2)]).toEqual([true, [1], false])
  })

  test('the window grows while commands complete, and shrinks while none do', () => {
    function windowAfter(idleTicks: number): number {
      const { proposals, append } = openPaced()
      for (let index = 1; index < 50; index++) proposals.applied(index, 2, '')
      append(50)
      for (let index = 50; index < 100; index++) proposals.applied(index, 2, '')
      for (let tick = 0; tick < idleTicks; tick++) proposals.expire(tick, 'a')
      return append(100).length
    }
    expect(windowAfter(0)).toBeGreaterThan(windowAfter(50))
    expect(windowAfter(50)).toBeGreaterThan(0)
  })
})

describe('outcomes', () => {
  test('each proposal expires at its own deadline, with the code of its stage', async () => {
    const { proposals, propose, append, forward, states } = open()
    for (const deadline of [5, 6]) {
      propose(1, {}, deadline)
      append(deadline)
      propose(1, {}, deadline)
      forward(deadline, { deadline })
    }
    for (const deadline of [5, 6]) propose(1, {}, deadline)
    proposals.expire(5, 'a')
    expect(await states()).toEqual([
      'OUTCOME_UNKNOWN',
      'OUTCOME_UNKNOWN',
      'waiting',
      'waiting',
      'PROPOSAL_DROPPED',
      'waiting',
    ])
    expect([proposals.size, proposals.bytes]).toEqual([3, 3])
  })

  test('an aborted proposal leaves the queue when another expires', () => {
    const { proposals, propose } = open()
    const controller = new AbortController()
    propose(1, {}, 5)
    propose(1, { signal: controller.signal })
    controller.abort()
    proposals.expire(5, null)
    expect(proposals.size).toBe(0)
  })

  test('a proposal whose index is given to another has an unknown outcome', async () => {
    const { propose, append, states } = open()
    for (const term of [2, 3]) {
      propose(1)
      append(5, term)
    }
    expect(await states()).toEqual(['OUTCOME_UNKNOWN', 'waiting'])
  })

  test('a snapshot fails the proposals up to its index, and later ones are retried', async () => {
    const { proposals, propose, append, states } = open()
    for (const bytes of [1, 2, 3]) propose(bytes)
    append(4)
    proposals.restored({ term: 3, index: 5 })
    expect(await states()).toEqual(['OUTCOME_UNKNOWN', 'OUTCOME_UNKNOWN', 'waiting'])
    expect(append(6, 3)).toEqual([3])
  })

  test('proposals of a term stay pending when the first entry of that term is applied', () => {
    const { proposals, propose, append, forward } = open()
    propose(1)
    append(4)
    propose(1)
    forward(1)
    proposals.appliedTerm(2)
    expect([proposals.forwarded.size, proposals.size, proposals.canSend(2)]).toEqual([1, 2, false])
  })

  test('a commit index resolves the proposals up to it that need not be applied', async () => {
    const { proposals, propose, append, states } = open()
    const controller = new AbortController()
    propose(1)
    propose(1, { isCommitEnough: true })
    propose(1, { isCommitEnough: true, signal: controller.signal })
    append(4)
    proposals.committed({ term: 2, index: 5 })
    expect([await states(), proposals.awaitsCommit]).toEqual([['waiting', 'done', 'waiting'], true])
    controller.abort()
    expect(proposals.awaitsCommit).toBe(false)
  })

  test('a rejection pauses sending only if it comes from the current term', () => {
    for (const term of [2, 3]) {
      const { proposals, propose, forward } = open()
      propose(1)
      forward(1)
      proposals.refused(proposals.forwarded.take(1)!, term)
      expect(proposals.canSend(term)).toBe(term === 3)
    }
  })
})

describe('forwarded batches', () => {
  const order = { incarnation: 1, previous: 0 }

  test('a rejection returns the later ordered batches, and leaves the urgent ones', () => {
    const { proposals, propose, forward } = open()
    for (const id of [1, 2, 3, 4, 5]) {
      propose(id)
      forward(id, { order: id === 4 ? null : order })
    }
    const { forwarded } = proposals
    expect(forwarded.takeAfter(2).map(({ command }) => command.length)).toEqual([3, 5])
    expect([[...forwarded.byId.keys()], forwarded.lastOrdered]).toEqual([[1, 2, 4], 2])
  })

  test('entries without deduplication records prevent a retry only for their term', async () => {
    const { proposals, propose, forward, states } = open()
    propose(1)
    forward(1)
    proposals.forwarded.markUntraceable((term) => term === 1)
    proposals.appliedTerm(3)
    expect([await states(), proposals.canSend(3)]).toEqual([['waiting'], true])
  })
})

describe('a shared budget', () => {
  test('admits any amount below its limit, and then only an equal share', () => {
    const budget = new SharedBudget(100)
    const [flooding, quiet] = [budget.createShare(), budget.createShare()]
    expect(flooding.hasCapacity(99, 1)).toBe(true)
    expect(flooding.hasCapacity(100, 1)).toBe(false)
    expect(quiet.hasCapacity(10, 41)).toBe(false)
    expect(budget.totalBytes).toBe(110)
    expect(quiet.hasCapacity(10, 40)).toBe(true)
    expect(budget.totalBytes).toBe(150)
  })

  test('gives no share to a node that holds nothing, and never exceeds twice its limit', () => {
    const budget = new SharedBudget(100)
    const [idle, flooding, late] = [
      budget.createShare(),
      budget.createShare(),
      budget.createShare(),
    ]
    idle.hold(5)
    idle.hold(0)
    flooding.hold(120)
    expect([late.hasCapacity(0, 81), late.hasCapacity(0, 80)]).toEqual([false, true])
  })
})

test('nothing is sent in a new term while proposals of an earlier term are unresolved', () => {
  const { proposals, propose, append, forward } = open()
  propose(1)
  append(3)
  propose(1)
  forward(1)
  propose(1)
  expect([proposals.canSend(2), proposals.canSend(3)]).toEqual([true, false])
})
