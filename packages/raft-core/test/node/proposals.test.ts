import { describe, expect, test } from 'vitest'
import { encodeMessage } from '../../src/codec/messages.ts'
import { isBulkMessage } from '../../src/transport/bulk.ts'
import { only, text, voters } from '../support/messages.ts'
import { watchOutcome, World } from '../support/world.ts'

const ids = ['a', 'b', 'c']
const propose = (world: World, id: string, words: string, signal?: AbortSignal) =>
  watchOutcome(world.at(id).node.propose(text(words), signal === undefined ? {} : { signal }))

describe('a successful proposal', () => {
  test("propose() resolves with the log position and the state machine's result", async () => {
    await using world = await World.of(ids)
    const outcome = propose(world, 'a', 'x')
    await world.settle()
    expect(outcome.value()).toEqual({ index: 3, term: 2, result: 'x is number 1' })
    expect(world.at('a').machine.state).toEqual(['x'])
  })

  test('a proposal on a follower resolves only after that follower has applied it', async () => {
    await using world = await World.of(ids)
    const { machine } = world.at('b')
    machine.isAsync = true
    machine.applies.isShut = true
    const outcome = propose(world, 'b', 'x')
    await world.tick(2)
    expect(world.at('a').machine.state).toEqual(['x'])
    expect(outcome.state()).toBe('waiting')
    machine.applies.open()
    await world.settle()
    expect(outcome.value()).toEqual({ index: 3, term: 2, result: 'x is number 1' })
  })

  test('a proposal waits until a leader is elected', async () => {
    await using world = new World()
    for (const id of ids) await world.start(id, { membership: voters(...ids) })
    const outcomes = ids.map((id) => propose(world, id, `from ${id}`))
    await world.settle()
    expect(outcomes.map(({ state }) => state())).toEqual(['waiting', 'waiting', 'waiting'])
    await world.elect('b')
    await world.tick(2)
    expect(outcomes.map(({ state }) => state())).toEqual(['done', 'done', 'done'])
  })

  test('proposals are queued while the leader applies backpressure', async () => {
    await using world = await World.of(ids, { maxUncommittedBytes: 400 })
    const outcomes = Array.from({ length: 20 }, (_, at) =>
      propose(world, at % 2 === 0 ? 'a' : 'b', `${at}`.padEnd(100, 'x')),
    )
    await world.tick(30)
    expect(outcomes.map(({ state }) => state())).toEqual(Array(20).fill('done'))
  })

  test('commands from the same node are applied in the order they were proposed', async () => {
    await using world = await World.of(ids)
    const words = Array.from({ length: 50 }, (_, at) => `${at}`)
    for (const word of words) propose(world, 'b', word)
    await world.tick(3)
    for (const id of ids) expect(world.at(id).machine.state).toEqual(words)
  })

  test('concurrent proposals are batched into one disk write', async () => {
    await using world = await World.of(ids)
    world.at('a').storage.appends.isShut = true
    for (let i = 0; i < 100; i++) propose(world, 'a', `${i}`)
    await world.settle()
    expect(world.at('a').storage.appends.waiting).toBe(1)
    world.at('a').storage.appends.open()
    await world.settle()
    expect(world.at('a').machine.state).toHaveLength(100)
  })
})

describe('a proposal that does not take effect', () => {
  test('fails with PROPOSAL_TOO_LARGE if it exceeds maxCommandBytes', async () => {
    await using world = await World.of(['a'], { maxCommandBytes: 10 })
    const fits = propose(world, 'a', '0123456789')
    const large = propose(world, 'a', '0123456789+')
    await world.settle()
    expect(fits.state()).toBe('done')
    expect(large.error()).toMatchObject({ code: 'PROPOSAL_TOO_LARGE' })
    expect(world.at('a').machine.state).toEqual(['0123456789'])
  })

  test('fails with PROPOSAL_DROPPED if no leader is elected in time', async () => {
    await using world = await World.of(ids, { requestTimeoutTicks: 30 })
    world.isolate(...ids)
    await world.tick(25)
    const outcome = propose(world, 'b', 'x')
    await world.tick(29)
    expect(outcome.state()).toBe('waiting')
    await world.tick(2)
    expect(outcome.error()).toMatchObject({ code: 'PROPOSAL_DROPPED', leader: null })
    world.heal()
    await world.tick(60)
    for (const id of ids) expect(world.at(id).machine.state).toEqual([])
  })

  test('fails with PROPOSAL_DROPPED if too many proposals are pending', async () => {
    await using world = await World.of(ids, { maxPendingProposals: 3, requestTimeoutTicks: 50 })
    world.isolate('a')
    const waiting = ['1', '2', '3'].map((words) => propose(world, 'a', words))
    await world.settle()
    const refused = propose(world, 'a', '4')
    await world.settle()
    expect(refused.error()).toMatchObject({ code: 'PROPOSAL_DROPPED' })
    // The new leader overwrites the old leader's uncommitted entries.
    await world.elect('b')
    const kept = [1, 2, 3, 4].map((n) => propose(world, 'b', `kept ${n}`))
    await world.settle()
    world.heal()
    await world.tick(5)
    expect(kept.slice(0, 3).map(({ state }) => state())).toEqual(['done', 'done', 'done'])
    expect(waiting.map(({ state }) => state())).toEqual(['done', 'done', 'done'])
    const later = propose(world, 'a', '5')
    await world.tick(2)
    expect(later.state()).toBe('done')
  })

  test('completed forwarded proposals do not count towards the pending limit', async () => {
    await using world = await World.of(ids, { maxPendingProposals: 3 })
    for (let round = 0; round < 5; round++) {
      const outcomes = [1, 2, 3].map((n) => propose(world, 'b', `${round}.${n}`))
      await world.tick(2)
      expect(outcomes.map(({ state }) => state())).toEqual(['done', 'done', 'done'])
    }
  })

  test('a proposal lost in a leader change fails with PROPOSAL_DROPPED if the retry buffer is full', async () => {
    await using world = await World.of(ids, { maxPendingProposalBytes: 6 })
    world.isolate('a')
    propose(world, 'a', 'again')
    await world.settle()
    const lost = propose(world, 'a', 'lost')
    await world.settle()
    await world.elect('b')
    propose(world, 'b', 'kept')
    await world.settle()
    expect(lost.state()).toBe('waiting')
    world.heal()
    await world.tick(3)
    expect(lost.error()).toMatchObject({ code: 'PROPOSAL_DROPPED' })
    for (const id of ids) expect(world.at(id).machine.state).toEqual(['kept', 'again'])
  })
})

describe('a proposal with an unknown outcome', () => {
  test('fails with OUTCOME_UNKNOWN on timeout, and may still commit later', async () => {
    await using world = await World.of(ids, { requestTimeoutTicks: 5, electionTicks: 50 })
    world.isolate('a')
    const outcome = propose(world, 'a', 'x')
    await world.tick(6)
    expect(outcome.error()).toMatchObject({ code: 'OUTCOME_UNKNOWN', leader: 'a' })
    world.heal()
    await world.tick(3)
    expect(world.at('b').machine.state).toEqual(['x'])
  })

  test('fails with OUTCOME_UNKNOWN if the leader does not reply in time', async () => {
    await using world = await World.of(ids, { requestTimeoutTicks: 5 })
    world.loses = ({ type }) => type === 'propose'
    const outcome = propose(world, 'b', 'x')
    await world.tick(6)
    expect(outcome.error()).toMatchObject({ code: 'OUTCOME_UNKNOWN', leader: 'a' })
  })

  test("fails with OUTCOME_UNKNOWN if a snapshot replaces the proposal's log entry", async () => {
    await using world = await World.of(ids, { snapshotEntries: 5, keepEntries: 0 })
    world.isolate('a')
    const outcome = propose(world, 'a', 'lost?')
    await world.settle()
    await world.elect('b')
    for (let i = 0; i < 20; i++) propose(world, 'b', `${i}`)
    await world.settle()
    expect(world.at('b').node.status().firstIndex).toBeGreaterThan(4)
    world.heal()
    await world.tick(6)
    expect(world.streams.map(({ to }) => to)).toContain('a')
    expect(outcome.error()).toMatchObject({ code: 'OUTCOME_UNKNOWN' })
  })

  test('a pending proposal fails with STOPPED when the node is disposed', async () => {
    await using world = await World.of(ids)
    world.isolate('a')
    const outcome = propose(world, 'a', 'x')
    await world.settle()
    await world.at('a').node[Symbol.asyncDispose]()
    await world.settle()
    expect(outcome.error()).toMatchObject({ code: 'STOPPED' })
    await expect(world.at('a').node.propose(text('y'))).rejects.toMatchObject({ code: 'STOPPED' })
  })
})

describe('propose: signals', () => {
  test('does not propose if the signal is already aborted', async () => {
    await using world = await World.of(ids)
    const reason = new Error('no')
    const outcome = propose(world, 'a', 'x', AbortSignal.abort(reason))
    await world.tick(2)
    expect(outcome.error()).toBe(reason)
    expect(world.at('a').machine.state).toEqual([])
  })

  test('aborting cancels a queued proposal', async () => {
    await using world = await World.of(ids)
    world.isolate(...ids)
    await world.tick(25)
    const controller = new AbortController()
    const outcome = propose(world, 'b', 'x', controller.signal)
    await world.settle()
    controller.abort(new Error('enough'))
    await world.settle()
    expect(outcome.error()).toEqual(new Error('enough'))
    world.heal()
    await world.tick(60)
    expect(world.at('b').machine.state).toEqual([])
  })

  test('aborting does not undo a proposal that is already in the log', async () => {
    await using world = await World.of(ids)
    world.loses = ({ type }) => type === 'append-entries-reply'
    const controller = new AbortController()
    const outcome = propose(world, 'a', 'x', controller.signal)
    await world.settle()
    controller.abort()
    await world.settle()
    expect(outcome.error()).toMatchObject({ name: 'AbortError' })
    world.heal()
    await world.tick(3)
    expect(world.at('a').machine.state).toEqual(['x'])
  })
})

describe('cancelling a proposal with the isWanted callback', () => {
  test('a cancelled proposal is dropped if it is still waiting for a leader', async () => {
    await using world = await World.of(ids)
    world.isolate(...ids)
    await world.tick(25)
    let isWanted = true
    const { node } = world.at('b')
    const given = watchOutcome(node.propose(text('x'), { isWanted: () => isWanted }))
    const kept = watchOutcome(node.propose(text('y'), { isWanted: () => true }))
    await world.settle()
    isWanted = false
    world.heal()
    await world.tick(60)
    expect(given.error()).toMatchObject({ code: 'PROPOSAL_DROPPED' })
    expect(kept.state()).toBe('done')
    for (const id of ids) expect(world.at(id).machine.state).toEqual(['y'])
  })

  test('a cancelled proposal is dropped if it is still queued because of backpressure', async () => {
    await using world = await World.of(ids, { maxUncommittedBytes: 400 })
    world.loses = ({ type }) => type === 'append-entries-reply'
    propose(world, 'a', 'x'.repeat(400))
    await world.settle()
    let isWanted = true
    const outcomes = ['a', 'b'].map((id) =>
      watchOutcome(world.at(id).node.propose(text('late'), { isWanted: () => isWanted })),
    )
    await world.settle()
    isWanted = false
    world.heal()
    await world.tick(5)
    for (const { error } of outcomes) expect(error()).toMatchObject({ code: 'PROPOSAL_DROPPED' })
    expect(world.at('a').machine.state).toEqual(['x'.repeat(400)])
  })
})

describe('forwarding', () => {
  test('a follower forwards proposals in batches of up to 256 KiB', async () => {
    await using world = await World.of(ids)
    const before = world.sent.length
    for (let i = 0; i < 3; i++) watchOutcome(world.at('b').node.propose(new Uint8Array(125_000)))
    await world.settle()
    const batches = only(world.sent.slice(before), 'propose')
    expect(batches.map(({ commands }) => commands.length)).toEqual([2, 1])
    expect(world.at('b').machine.state).toHaveLength(3)
  })

  test('a follower retries a rejected proposal at most once per tick', async () => {
    await using world = await World.of(ids, { maxUncommittedBytes: 400 })
    world.loses = ({ type }) => type === 'append-entries-reply'
    propose(world, 'a', 'x'.repeat(400))
    await world.settle()
    const before = world.sent.length
    const outcome = propose(world, 'b', 'y')
    await world.tick(3)
    expect(only(world.sent.slice(before), 'propose').length).toBeLessThanOrEqual(4)
    world.heal()
    await world.tick(5)
    expect(outcome.state()).toBe('done')
  })

  test('a duplicate or unexpected reply has no effect', async () => {
    await using world = await World.of(ids)
    const outcome = propose(world, 'b', 'x')
    await world.settle()
    const [reply] = only(world.sent, 'propose-reply')
    await world.deliver(reply!)
    await world.deliver({ ...reply!, id: 1 })
    expect(outcome.state()).toBe('done')
    const next = propose(world, 'b', 'y')
    await world.settle()
    expect(next.value()).toMatchObject({ result: 'y is number 2' })
  })

  test('a node that is not leader rejects forwarded proposals', async () => {
    await using world = await World.of(ids)
    await world.deliver({
      type: 'propose',
      from: 'b',
      to: 'c',
      term: 2,
      id: 7,
      commands: [text('x')],
    })
    expect(only(world.sent, 'propose-reply')).toMatchObject([{ to: 'b', id: 7, accepted: 0 }])
    expect(world.at('c').machine.state).toEqual([])
  })
})

test('a command that the transport could not send is rejected', async () => {
  await using world = new World()
  world.transportTraits = { maxMessageBytes: 1_000 }
  await world.start('a', { membership: voters('a') })
  await expect(world.at('a').node.propose(new Uint8Array(1_000))).rejects.toThrow(/875/)
  const changed = watchOutcome(world.at('a').node.reconfigure({ maxCommandBytes: 5_000 }))
  await world.settle()
  expect(changed.value()?.maxCommandBytes).toBe(875)
})

test("many tiny entries from the storage stay within the transport's limit", async () => {
  await using world = new World()
  world.transportTraits = { maxMessageBytes: 2_000 }
  for (const id of ids) await world.start(id, { membership: voters(...ids), maxWindowBytes: 0 })
  await world.elect('a')
  world.isolate('c')
  for (let n = 0; n < 300; n++) watchOutcome(world.at('a').node.propose(text('x')))
  await world.tick(3)
  await world.restart('c')
  world.heal()
  await world.tick(8)
  expect(world.at('c').machine.state).toHaveLength(300)
  expect(Math.max(...world.sent.map((sent) => encodeMessage(sent).length))).toBeLessThan(2_000)
})

test('a small urgent proposal is forwarded first, in a message that is not bulk', async () => {
  await using world = await World.of(ids)
  const { node, machine } = world.at('b')
  watchOutcome(node.propose(text('data')))
  watchOutcome(node.propose(new Uint8Array(20_000).fill(120), { isUrgent: true }))
  watchOutcome(node.propose(text('renewal'), { isUrgent: true }))
  await world.settle()
  expect(machine.state.map((words) => words.slice(0, 7))).toEqual(['renewal', 'data', 'xxxxxxx'])
  expect(world.sent.filter(({ type }) => type === 'propose').map(isBulkMessage)).toEqual([
    false,
    true,
  ])
})

test.each(['a', 'b'])('after an urgent proposal, node %s paces its other proposals', async (id) => {
  await using world = await World.of(ids, { maxPendingProposals: 20 })
  const { node, machine } = world.at(id)
  const urgent = (words: string) => watchOutcome(node.propose(text(words), { isUrgent: true }))
  urgent('grant')
  for (const other of ['b', 'c']) world.at(other).storage.appends.isShut = true
  for (let n = 0; n < 19; n++) watchOutcome(node.propose(new Uint8Array(200_000).fill(120)))
  await world.settle()
  urgent('renewal')
  await world.settle()
  for (const other of ['b', 'c']) world.at(other).storage.appends.open()
  await world.tick(1)
  expect([machine.state.indexOf('renewal'), machine.state.length]).toEqual([4, 21])
})

test("a forwarded batch fits into the transport's messages", async () => {
  await using world = await World.of(ids, { maxMessageBytes: 1_000 })
  for (let n = 0; n < 3; n++) watchOutcome(world.at('b').node.propose(new Uint8Array(600)))
  await world.settle()
  expect(only(world.sent, 'propose')).toHaveLength(3)
})

test('a batch is filled up to maxMessageBytes, and a larger command is sent alone', async () => {
  await using world = await World.of(ids, { maxMessageBytes: 10 })
  for (const size of [11, 4, 6, 5, 5, 1])
    watchOutcome(world.at('b').node.propose(new Uint8Array(size)))
  await world.settle()
  const sizes = only(world.sent, 'propose').map(({ commands }) =>
    commands.map(({ length }) => length),
  )
  expect(sizes).toEqual([[11], [4, 6], [5, 5], [1]])
})

test('a forwarded batch times out with its latest proposal', async () => {
  await using world = await World.of(ids, { requestTimeoutTicks: 5 })
  const { node } = world.at('b')
  world.isolate('b')
  watchOutcome(node.forgetLeader())
  await world.settle()
  propose(world, 'b', 'early')
  await world.tick(2)
  const late = propose(world, 'b', 'late')
  world.loses = ({ type }) => type === 'propose'
  await world.tick(4)
  expect(late.state()).toBe('waiting')
  await world.tick()
  expect(late.error()).toMatchObject({ code: 'OUTCOME_UNKNOWN' })
})

test('the leader accepts a forwarded command of exactly maxCommandBytes', async () => {
  await using world = await World.of(ids, { maxCommandBytes: 3 })
  const outcome = propose(world, 'b', 'xyz')
  await world.settle()
  expect(outcome.state()).toBe('done')
})

test('a leader rejects an unordered batch from an earlier term', async () => {
  await using world = await World.of(ids)
  await world.deliver({
    type: 'propose',
    from: 'b',
    to: 'a',
    term: 1,
    id: 7,
    commands: [text('x')],
  })
  expect(only(world.sent, 'propose-reply')).toMatchObject([{ id: 7, accepted: 0 }])
})

test('a node queries the commit index only for proposals with isCommitEnough', async () => {
  await using world = await World.of(ids)
  world.loses = ({ type }) => type === 'append-entries'
  propose(world, 'b', 'x')
  await world.tick(3)
  expect(only(world.sent, 'read-index')).toEqual([])
})

test('proposals get their own results if a membership change is applied between them', async () => {
  await using world = await World.of(['a'])
  const { node, machine } = world.at('a')
  machine.isAsync = machine.applies.isShut = true
  const outcomes = []
  for (const words of ['blocks', 'before']) {
    outcomes.push(propose(world, 'a', words))
    await world.settle()
  }
  watchOutcome(node.changeMembership([{ type: 'add-learner', peer: { id: 'b', address: 'at-b' } }]))
  outcomes.push(propose(world, 'a', 'after'))
  await world.settle()
  machine.applies.open()
  await world.settle()
  expect(outcomes.map(({ value }) => value()?.result)).toEqual([
    'blocks is number 1',
    'before is number 2',
    'after is number 3',
  ])
})

test('proposals stay queued while maySendProposals returns false', async () => {
  let maySend = false
  await using world = await World.of(ids, { maySendProposals: (term) => maySend && term === 2 })
  for (const id of ['a', 'b']) watchOutcome(world.at(id).node.propose(text(id)))
  await world.tick(2)
  expect([only(world.sent, 'propose'), world.at('a').machine.state]).toEqual([[], []])
  maySend = true
  await world.tick()
  expect(world.at('a').machine.state).toEqual(['a', 'b'])
})
