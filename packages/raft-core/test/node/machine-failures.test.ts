import { describe, expect, test } from 'vitest'
import { withEntries } from '../../src/node/applier.ts'
import { DurableListMachine } from '../support/durable-machine.ts'
import { commands, text, voters } from '../support/messages.ts'
import { ListMachine, watchOutcome, World } from '../support/world.ts'

const IDS = ['a', 'b', 'c']

async function write(world: World, count: number, value = 'x'): Promise<void> {
  for (let n = 0; n < count; n++) {
    watchOutcome(world.at('a').node.propose(text(value)))
    await world.settle()
  }
}

function snapshotIndexes(world: World, id: string): readonly number[] {
  const { events } = world.at(id)
  return events.flatMap((event) => (event.type === 'snapshot-taken' ? event.position.index : []))
}

test('members take size-triggered snapshots at different entries', async () => {
  await using world = await World.of(IDS, { snapshotBytes: 400 })
  await write(world, 130, 'ten bytes.')
  const [a = [], b = [], c = []] = IDS.map((id) => snapshotIndexes(world, id))
  expect(a.length).toBeGreaterThanOrEqual(2)
  expect(a.filter((index) => b.includes(index) && c.includes(index))).toEqual([])
})

test('snapshotEntries is exact on every member', async () => {
  await using world = await World.of(IDS, { snapshotEntries: 10 })
  await write(world, 20)
  await world.tick()
  for (const id of IDS) expect(snapshotIndexes(world, id)).toEqual([10, 20])
})

test('snapshot() compacts the log even if an early first snapshot is up to date', async () => {
  await using world = new World()
  const stateMachine = Object.assign(new DurableListMachine(), { needsInitialSnapshot: true })
  const { node } = await world.start('a', { membership: voters('a'), stateMachine, keepEntries: 0 })
  watchOutcome(node.snapshot())
  await world.settle()
  expect(node.status().firstIndex).toBe(3)
})

const full = new Error('ENOSPC')
async function* failLate(): AsyncGenerator<Uint8Array> {
  yield text('[')
  throw full
}
function fail(): never {
  throw full
}

describe.each<[string, object]>([
  ['snapshot throws', { snapshot: fail }],
  ['a live snapshot fails', { snapshot: failLate }],
  ['a captured snapshot fails', { snapshot: () => failLate() }],
  ['prepareSnapshot throws', { prepareSnapshot: fail }],
  ['prepareSnapshot rejects', { prepareSnapshot: () => Promise.reject(full) }],
])('if %s', (_, overrides) => {
  const start = () =>
    World.of(['a'], {
      stateMachine: Object.assign(new ListMachine(), overrides),
      snapshotEntries: 3,
      keepEntries: 0,
    })

  test('the node keeps serving, warns, and retries with backoff', async () => {
    await using world = await start()
    const { node, machine, storage, warnings } = world.at('a')
    await write(world, 5)
    expect(machine.state).toHaveLength(5)
    expect(storage.unfinished).toEqual([])
    world.tickMs = 1_000
    await world.tick(6)
    expect(warnings.map((warning) => /ENOSPC.* (\d+) ms/.exec(warning)?.[1])).toEqual([
      '1000',
      '2000',
      '4000',
    ])
    for (const name of Object.keys(overrides)) Reflect.deleteProperty(machine, name)
    await world.tick()
    expect(node.status().firstIndex).toBe(8)
  })

  test('node.snapshot() rejects with the cause', async () => {
    await using world = await start()
    const outcome = watchOutcome(world.at('a').node.snapshot())
    await world.settle()
    expect(outcome.error()).toMatchObject({ code: 'UNAVAILABLE', cause: full })
  })
})

test.each<[string, () => unknown]>([
  ['throws', () => JSON.parse('poison')],
  ['rejects', () => Promise.reject(new Error('poison'))],
  ['rejects with a string', () => Promise.reject('poison')],
  ['rejects with a sealed error', () => Promise.reject(Object.seal(new Error('poison')))],
  ['rejects with a DOMException', () => Promise.reject(new DOMException('poison'))],
])('the error names the entries if apply %s', async (_, apply) => {
  await using world = await World.of(['a'], {
    stateMachine: Object.assign(new ListMachine(), { apply }),
  })
  const { node } = world.at('a')
  for (const value of ['x', 'y']) watchOutcome(node.propose(text(value)))
  await world.settle()
  const expected = expect.stringMatching(/poison.*while applying log entries 3 to 4/)
  expect(await node.stopped).toMatchObject({ message: expected, stack: expected })
})

test.each([
  ['an error', new RangeError('poison')],
  ['a frozen error', Object.freeze(new Error('poison'))],
  ['an error whose stack is not a string', Object.assign(new Error('poison'), { stack: [] })],
  ['a DOMException', new DOMException('poison')],
])('the node stops with the same object if apply rejects with %s', async (_, error) => {
  await using world = await World.of(['a'], {
    stateMachine: Object.assign(new ListMachine(), { apply: () => Promise.reject(error) }),
  })
  const { node } = world.at('a')
  watchOutcome(node.propose(text('x')))
  await world.settle()
  expect(await node.stopped).toBe(error)
})

test('the entries are named once, and a thrown value that is not an error is the cause', () => {
  const entries = commands(3, 2)
  const error = Object.assign(new Error('poison'), { stack: 'no frames' })
  expect(withEntries(withEntries(error, entries), entries)).toMatchObject({
    message: 'poison (while applying log entry 3)',
    stack: 'no frames (while applying log entry 3)',
  })
  expect(withEntries(42, entries).cause).toBe(42)
})

test('a copy of an error with its enumerable properties names the entries once', () => {
  const error = withEntries('poison', commands(3, 2))
  const copy = Object.assign(new Error(`wrapped: ${error.message}.`), error)
  expect(withEntries(copy, commands(3, 2)).message).toBe(`wrapped: ${error.message}.`)
})
