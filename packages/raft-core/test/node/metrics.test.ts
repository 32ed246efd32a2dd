import { expect, test, vi } from 'vitest'
import { formatMetrics } from '../../src/index.ts'
import { text } from '../support/messages.ts'
import { seriesOf } from '../support/metrics.ts'
import { watchOutcome, World } from '../support/world.ts'

const ids = ['a', 'b', 'c']

test("a node reports its role and leader changes, and a leader its followers' lag", async () => {
  await using world = await World.of(ids)
  await world.elect('b')
  world.isolate('c')
  const [follower, leader] = [world.at('a').node, world.at('b').node]
  watchOutcome(follower.propose(text('x')))
  await world.tick(12)
  expect(seriesOf(leader)).toMatchObject({
    'role{role="leader"}': 1,
    'role{role="follower"}': 0,
    term: leader.status().term,
    commit_index: 4,
    leader_changes_total: 2,
    'peer_lag_entries{peer="a"}': 0,
    'peer_lag_entries{peer="c"}': 1,
    'peer_caught_up{peer="c"}': 0,
    proposals_committed_total: 0,
  })
  expect(seriesOf(follower)).toMatchObject({ has_leader: 1, proposals_committed_total: 1 })
  expect(follower.metrics().map(({ name }) => name)).toEqual(
    leader.metrics().map(({ name }) => name),
  )
})

test('a stopped node reports no leader', async () => {
  await using world = await World.of(['a'])
  const { node } = world.at('a')
  watchOutcome(node.close())
  await world.settle()
  expect(seriesOf(node)).toMatchObject({ has_leader: 0, 'role{role="leader"}': 0 })
})

test('each proposal and read is counted once, whatever its outcome', async () => {
  await using world = await World.of(ids, { maxPendingProposals: 2, maxPendingReads: 2 })
  const { node } = world.at('a')
  const controller = new AbortController()
  world.isolate('a')
  for (const options of [{ signal: controller.signal }, {}, {}]) {
    watchOutcome(node.propose(text('x'), options))
    watchOutcome(node.read(options))
  }
  await world.settle()
  expect(seriesOf(node)).toMatchObject({ proposals_pending: 2, proposals_failed_total: 1 })
  controller.abort()
  world.heal()
  await world.tick(15)
  expect(seriesOf(node)).toMatchObject({
    proposals_pending: 0,
    proposals_committed_total: 1,
    proposals_failed_total: 2,
    reads_total: 3,
    reads_failed_total: 2,
  })
})

test('appends, commits and apply are timed once per batch', async () => {
  await using world = await World.of(['a'])
  const { node, storage, machine } = world.at('a')
  machine.isAsync = machine.applies.isShut = storage.appends.isShut = true
  for (const value of 'xyz') watchOutcome(node.propose(text(value)))
  await world.settle()
  world.timeMs += 20
  storage.appends.open()
  await world.settle()
  world.timeMs += 100
  machine.applies.open()
  await world.settle()
  expect(seriesOf(node)).toMatchObject({
    append_duration_seconds_sum: 0.02,
    commit_duration_seconds_sum: 0.02,
    apply_batch_duration_seconds_sum: 0.1,
    apply_batch_duration_seconds_count: 1,
    'apply_batch_duration_seconds_bucket{le="0.025"}': 0,
    'apply_batch_duration_seconds_bucket{le="0.1"}': 1,
    'apply_batch_duration_seconds_bucket{le="+Inf"}': 1,
  })
})

test('a commit is not timed across a leader change', async () => {
  await using world = await World.of(ids)
  const { node } = world.at('a')
  world.isolate('a')
  watchOutcome(node.propose(text('x')))
  await world.settle()
  await world.elect('b')
  world.timeMs += 500
  world.heal()
  await world.tick(5)
  await world.elect('a')
  expect(seriesOf(node)).toMatchObject({ commit_duration_seconds_sum: 0 })
})

test('snapshots are counted when they are taken, sent, received or fail', async () => {
  await using world = await World.of(ids, { keepEntries: 0 })
  const { node, machine } = world.at('a')
  world.isolate('c')
  watchOutcome(node.propose(text('a long command')))
  vi.spyOn(machine, 'snapshot').mockImplementationOnce(() => {
    throw new Error('busy')
  })
  for (let attempt = 0; attempt < 2; attempt++) {
    await world.settle()
    watchOutcome(node.snapshot())
  }
  await world.settle()
  world.breaks = () => (world.streams.length === 1 ? new Error('reset') : null)
  world.heal()
  await world.tick(40)
  expect(seriesOf(node)).toMatchObject({
    snapshots_taken_total: 1,
    snapshots_sent_total: 1,
    snapshots_failed_total: 2,
  })
  expect(seriesOf(world.at('c').node)).toMatchObject({
    snapshots_installed_total: 1,
    snapshots_failed_total: 1,
  })
})

test('formatMetrics escapes descriptions and labels', () => {
  const samples = [{ labels: { peer: '"\\\n', zone: 'z' }, value: 1 }]
  expect(formatMetrics([{ name: 'm', help: 'a\nb', type: 'gauge', samples }]).split('\n')).toEqual([
    String.raw`# HELP m a\nb`,
    '# TYPE m gauge',
    String.raw`m{peer="\"\\\n",zone="z"} 1`,
    '',
  ])
})

test("a node reports its storage's size, unless that cannot be measured", async () => {
  await using world = await World.of(['a'])
  const { node, storage } = world.at('a')
  const bytesOnDisk = vi.fn(() => 123)
  Object.assign(storage, { bytesOnDisk })
  expect(seriesOf(node)).toMatchObject({ storage_bytes: 123 })
  bytesOnDisk.mockImplementation(() => {
    throw new Error('input/output error')
  })
  expect(seriesOf(node)).not.toHaveProperty('storage_bytes')
})

const gauge = (name: string, labels = {}) =>
  ({ name, help: 'Help.', type: 'gauge', samples: [{ labels, value: 1 }] }) as const

test('formatMetrics describes each metric of several nodes once, and keeps its series together', () => {
  const metrics = [gauge('m'), gauge('n', { peer: 'c' })]
  const nodes = ['a', 'b"'].map((node) => ({ metrics, labels: { node } }))
  expect(formatMetrics(nodes, { zone: 'z' }).split('\n')).toEqual([
    '# HELP m Help.',
    '# TYPE m gauge',
    'm{zone="z",node="a"} 1',
    String.raw`m{zone="z",node="b\""} 1`,
    '# HELP n Help.',
    '# TYPE n gauge',
    'n{zone="z",node="a",peer="c"} 1',
    String.raw`n{zone="z",node="b\"",peer="c"} 1`,
    '',
  ])
})

test.each(['', '1a', 'a-b', '__name__', 'a\n', 'peer'])(
  'formatMetrics rejects the label %j',
  (name) => {
    const metrics = [gauge('m', { peer: 'c' })]
    expect(() => formatMetrics(metrics, { [name]: 'x' })).toThrow(RangeError)
    expect(() => formatMetrics([{ metrics, labels: { [name]: 'x' } }])).toThrow(RangeError)
  },
)

test('formatMetrics rejects identical series, and a label that is not a string', () => {
  expect(() => formatMetrics([gauge('m'), gauge('m')])).toThrow('give each node its own labels')
  expect(() => formatMetrics([gauge('m')], { node: undefined as never })).toThrow(TypeError)
})
