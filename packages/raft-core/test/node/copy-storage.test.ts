import { failEachStep, FAULTS } from '@coracle/tooling-vitest/fail-each-step'
import { expect, test, vi } from 'vitest'
import { copyStorage, type Entry, recoverCluster } from '../../src/index.ts'
import { INCOMPLETE_COPY } from '../../src/protocol/state/stored-commit-index.ts'
import { Disk } from '../support/disk.ts'
import { text, voters } from '../support/messages.ts'
import { Server } from '../support/server.ts'
import { withSteps } from '../support/steps.ts'
import { TestStorage, World } from '../support/world.ts'

const NOTHING = { reset: null, entries: [], hardState: null }

/** Creates a storage with a snapshot at index 12 and `count` entries starting at index 11. */
function source(count = 5_000, data = text('x')): TestStorage {
  const disk = new Disk()
  const entry = (i: number): Entry => ({ index: 11 + i, term: 2, type: 'command', data })
  disk.append({
    reset: { index: 10, term: 1 },
    entries: Array.from({ length: count }, (_, i) => entry(i)),
    hardState: { term: 3, votedFor: 'b', commitIndex: 12 },
    owner: { node: 'a', cluster: 77 },
  })
  const meta = { position: { index: 12, term: 2 }, membership: voters('a'), membershipIndex: 1 }
  disk.snapshot = { meta, bytes: text('["state"]') }
  return new TestStorage(disk)
}

function empty(): TestStorage {
  return new TestStorage(new Disk())
}

function contentOf({ disk }: TestStorage): object {
  return { ...disk.load(), entries: disk.entries, snapshot: disk.snapshot }
}

function wrongStorage(message: string): object {
  return { code: 'WRONG_STORAGE', message: expect.stringMatching(message) }
}

test.each([
  ['a snapshot and a log', 5_000, {}],
  ['a log whose last batch has one entry', 4_097, {}],
  ['a snapshot beyond the end of an empty log', 0, {}],
  ['the compacted log of a durable state machine', 3, { snapshot: null }],
  ['a storage without an owner', 3, { owner: null }],
])('copyStorage preserves %s', async (_, count, changes) => {
  const [from, to] = [source(count), empty()]
  Object.assign(from.disk, changes)
  const before = contentOf(from)
  await copyStorage(from, to)
  expect([contentOf(from), contentOf(to)]).toEqual([before, before])
})

test.each([
  [10_000, 0, 4_096],
  [10, 1 << 20, 4],
])('%i entries of %i bytes are copied in batches of at most %i', async (count, bytes, limit) => {
  const to = empty()
  const append = vi.spyOn(to, 'append')
  await copyStorage(source(count, new Uint8Array(bytes)), to)
  expect(Math.max(...append.mock.calls.map(([{ entries }]) => entries.length))).toBe(limit)
})

test.each(FAULTS)('after any %s, a copy is empty, complete or marked as incomplete', (fault) =>
  failEachStep(fault, async (steps) => {
    const [from, to] = [withSteps(steps, source(3)), withSteps(steps, empty())]
    const before = contentOf(from)
    const isDone = await steps.run(() => copyStorage(from, to))
    const marked = expect.objectContaining({
      hardState: { ...from.disk.hardState, commitIndex: INCOMPLETE_COPY },
    })
    expect(contentOf(from)).toEqual(before)
    expect(contentOf(to)).toBeOneOf(isDone ? [before] : [before, marked, contentOf(empty())])
  }),
)

test('an incomplete copy is rejected', async () => {
  const [from, to] = [source(), empty()]
  const cause = new Error('disk full')
  to.snapshotWrites.failure = cause
  const message = expect.stringContaining('The source is unchanged: delete the target')
  await expect(copyStorage(from, to)).rejects.toMatchObject({ cause, message })

  await using world = await World.of(['b'])
  const members = [{ id: 'a', address: 'at-a' }]
  const partial = new TestStorage(to.disk)
  for (const use of [
    () => world.start('a', {}, to.disk),
    () => recoverCluster(partial, { id: 'a', members, commitUncertain: true }),
    () => copyStorage(partial, empty()),
    () => copyStorage(from, partial),
  ])
    await expect(use()).rejects.toMatchObject(wrongStorage('incomplete copy.*copyStorage again'))
  // Verify that older releases also reject the copy. They do not recognise the marker, but their
  // startup consistency check fails.
  expect(() => new Server({ disk: to.disk })).toThrow('lost')
})

test('copyStorage closes the source snapshot if writing to the target fails', async () => {
  const [from, to] = [source(), empty()]
  vi.spyOn(to, 'writeSnapshot').mockRejectedValue(new Error('disk full'))
  await expect(copyStorage(from, to)).rejects.toThrow('disk full')
  expect(from.reading).toBe(0)
})

test.each(['snapshotReads', 'reads'] as const)(
  'copyStorage can be aborted while it reads the source (%s)',
  async (gate) => {
    const [from, to] = [source(), empty()]
    const controller = new AbortController()
    from[gate].pass = async () => controller.abort('cancelled')
    const { signal } = controller
    await expect(copyStorage(from, to, { signal })).rejects.toMatchObject({ cause: 'cancelled' })
    expect(to.disk.snapshot === null).toBe(gate === 'snapshotReads')
  },
)

test.each<[string, (disk: Disk) => unknown]>([
  ['an owner', (disk) => (disk.owner = { node: 'b', cluster: null })],
  ['a vote', (disk) => (disk.hardState = { term: 1, votedFor: 'b', commitIndex: 0 })],
  ['a snapshot', (disk) => (disk.snapshot = source().disk.snapshot)],
  ['a log', (disk) => disk.append({ ...NOTHING, reset: { index: 1, term: 1 } })],
])('rejects a target that contains %s, without modifying the target', async (_, fill) => {
  const to = empty()
  fill(to.disk)
  const before = contentOf(to)
  await expect(copyStorage(source(), to)).rejects.toMatchObject(wrongStorage('target is not empty'))
  expect(contentOf(to)).toEqual(before)
})

test('an empty source is rejected before the target is created', async () => {
  const to = empty()
  const load = vi.spyOn(to, 'load')
  await expect(copyStorage(empty(), to)).rejects.toMatchObject(wrongStorage('source is empty'))
  expect(load).not.toHaveBeenCalled()
})

test("copyStorage rejects a target that cannot store the source's node and cluster ids", async () => {
  const [from, to] = [source(), empty()]
  Object.assign(to.disk, { owner: undefined })
  await expect(copyStorage(from, to)).rejects.toMatchObject(wrongStorage('supports `owner`'))
  from.disk.owner = null
  await copyStorage(from, to)
})

test('copyStorage rejects invalid arguments with a TypeError', async () => {
  const from = source()
  await expect(copyStorage(from, from)).rejects.toThrow(TypeError)
  await expect(copyStorage(from, './data' as never)).rejects.toThrow(TypeError)
})
