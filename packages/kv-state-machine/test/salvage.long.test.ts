import { type Entry, memoryStateDisk, ORIGIN, type StateFiles } from '@coracle/raft-core'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  durableKvStateMachine,
  encodeCommand,
  type KvCommand,
  kvStateMachine,
  type SalvagedLog,
  salvageKvState,
} from '../src/index.ts'
import { encodeSnapshot } from '../src/snapshot/snapshot-codec.ts'
import { metaAt, open, signal } from './on-disk.ts'
import { command } from './random-commands.ts'
import { compare, op, bytes, pairs, put, read, text, txn } from './requests.ts'

/** Returns a file's corrupted content, or null to delete the file. */
type Corruption = (name: string, content: Uint8Array, names: readonly string[]) => Uint8Array | null

interface History {
  /** The commands to apply before the checkpoint is written. */
  readonly before: readonly KvCommand[]
  readonly after?: readonly KvCommand[]
  readonly keepsLog?: boolean
}

async function* only<Item>(item: Item): AsyncGenerator<Item> {
  yield item
}

async function damaged(files: StateFiles, damage: Corruption): Promise<StateFiles> {
  const copy = memoryStateDisk().open()
  const names = await files.names()
  for (const name of names) {
    const left = damage(name, await files.read(name, 0, Infinity), names)
    if (left !== null) await copy.write(name, only(left))
  }
  return copy
}

async function salvage({ before, after = [], keepsLog = false }: History, damage: Corruption) {
  const entries = [...before, ...after].map((each, at): Entry => ({
    index: at + 1,
    term: 1,
    type: 'command',
    data: encodeCommand(each),
  }))
  const truth = kvStateMachine()
  truth.apply(entries)
  const files = memoryStateDisk().open()
  const meta = metaAt(before.length)
  {
    await using store = await open(files)
    store.apply(entries.slice(0, before.length))
    await store.persist(meta, { signal })
  }
  const compacted = keepsLog ? ORIGIN : meta.position
  const log: SalvagedLog = {
    snapshot: null,
    stored: { compacted, lastIndex: entries.length },
    entriesAfter: ({ index }) => only(index < compacted.index ? [] : entries.slice(index)),
  }
  await using scratch = durableKvStateMachine(memoryStateDisk().open())
  const result = await salvageKvState(await damaged(files, damage), { log, scratch })
  const restored = kvStateMachine()
  if (result.contents !== null) await restored.restore(encodeSnapshot(result.contents))
  return { ...result, truth, restored, lost: result.lostKeys.map(text) }
}

const putOf = (...args: Parameters<typeof put>): KvCommand => ({
  type: 'put',
  request: put(...args),
})
const flipped = (content: Uint8Array, at: number): Uint8Array =>
  content.with(at, content.at(at)! ^ 1)
const flipIn =
  (value: string): Corruption =>
  (_, content) =>
    text(content).includes(value) ? flipped(content, text(content).indexOf(value)) : content
const before = [putOf('a', 'OLD'), putOf('a', 'NEW'), putOf('b', 'OTHER')]

test('when a data file is corrupt, every key is either recovered or reported as lost', async () => {
  const history = fc.record({
    before: fc.array(command, { minLength: 60, maxLength: 200 }),
    after: fc.array(command, { maxLength: 8 }),
  })
  const kind = fc.constantFrom('flip', 'flip', 'cut', 'remove')
  const property = fc.asyncProperty(
    history,
    kind,
    fc.nat(),
    fc.nat(),
    async (given, how, file, byte) => {
      const { truth, restored, lost, damage } = await salvage(given, (name, content, names) => {
        const others = names.filter((each) => !each.startsWith('checkpoint'))
        if (name !== others[file % others.length]) return content
        const at = byte % content.length
        return { flip: flipped(content, at), cut: content.slice(0, at), remove: null }[how]
      })
      fc.pre(!damage.join().includes('outcome may differ'))
      expect(restored.revision).toBe(truth.revision)
      expect(restored.leases()).toEqual(truth.leases())
      for (
        let revision = Math.max(1, restored.compactRevision);
        revision <= truth.revision;
        revision++
      ) {
        const [found, wanted] = [restored, truth].map((store) =>
          read(store, '\0', '\0', { revision }).kvs.filter(({ key }) => !lost.includes(text(key))),
        )
        expect(found).toEqual(wanted)
      }
      for (const key of lost) expect(read(restored, key).kvs).toEqual([])
    },
  )
  await fc.assert(property, { seed: 1, numRuns: 150 })
})

test.each<[string, History, Corruption, { lost: string[]; left: string[]; compacted: number }]>([
  [
    'an overwritten value',
    { before },
    flipIn('OLD'),
    { lost: [], left: ['a=NEW', 'b=OTHER'], compacted: 3 },
  ],
  ['a current value', { before }, flipIn('NEW'), { lost: ['a'], left: ['b=OTHER'], compacted: -1 }],
  [
    'a value that is overwritten during log replay',
    { before, after: [putOf('a', 'LAST')] },
    flipIn('NEW'),
    { lost: [], left: ['a=LAST', 'b=OTHER'], compacted: 5 },
  ],
  [
    'a value that is still in the log',
    { before, keepsLog: true },
    flipIn('NEW'),
    { lost: [], left: ['a=NEW', 'b=OTHER'], compacted: -1 },
  ],
  [
    'the columns',
    { before },
    (name, content) => (name.startsWith('segments') ? flipped(content, -1) : content),
    { lost: [], left: ['a=NEW', 'b=OTHER'], compacted: 4 },
  ],
  [
    'the index',
    { before },
    (name, content) => (name.startsWith('index') ? null : content),
    { lost: [], left: ['a=NEW', 'b=OTHER'], compacted: -1 },
  ],
])(
  'recovers as much data as possible when the corruption affects %s',
  async (_, history, how, wanted) => {
    const { restored, lost, damage } = await salvage(history, how)
    expect({
      lost,
      left: pairs(read(restored, '\0', '\0')),
      compacted: restored.compactRevision,
    }).toEqual(wanted)
    expect(damage[0]).toMatch(/^(?:segments|index)-\d+ /)
  },
)

test("recovery warns if a transaction's condition depends on a lost value", async () => {
  const request = txn({
    compare: [compare('a', 'equal', { type: 'value', value: bytes('NEW') })],
    success: [op.put('c')],
  })
  const { damage } = await salvage({ before, after: [{ type: 'txn', request }] }, flipIn('NEW'))
  expect(damage[1]).toContain('a transaction after revision 4 compares a corrupt key')
})

test('an addition to a lost value keeps the other writes and revisions, and is reported once', async () => {
  const addition = { by: 1, min: 0, max: 1e9 }
  const success = [op.put('n', '', { addition }), op.put('m', '', { addition }), op.put('receipt')]
  const after = [putOf('n', '', { addition }), { type: 'txn', request: txn({ success }) } as const]
  const history = { before: [putOf('n', '7654321'), putOf('m', '41')], after }
  const { truth, restored, lost, damage } = await salvage(history, flipIn('7654321'))
  expect([lost, restored.revision]).toEqual([['n'], truth.revision])
  expect(pairs(read(restored, '\0', '\0'))).toEqual(['m=42', 'receipt='])
  expect(damage.filter((each) => each.includes('adds to a corrupt key'))).toEqual([
    expect.stringContaining('after revision 3'),
  ])
})

test('recovers keys from the index when the checkpoint file is lost', async () => {
  const commands = fc.array(command, { minLength: 60, maxLength: 200 })
  const property = fc.asyncProperty(commands, fc.nat(), fc.nat(), async (all, file, byte) => {
    const found = await salvage({ before: all }, (name, content, names) => {
      if (name.startsWith('checkpoint')) return byte % 2 === 0 ? flipped(content, -1) : null
      const others = names.filter((each) => each.startsWith('segments'))
      const isHit = name === others[file % (others.length + 1)]
      return isHit ? flipped(content, byte % content.length) : content
    })
    const { truth, restored, lost, damage } = found
    const { kvs } = read(truth, '\0', '\0')
    expect(found.contents).not.toBeNull()
    expect(read(restored, '\0', '\0').kvs).toEqual(
      kvs.filter(({ key }) => !lost.includes(text(key))),
    )
    expect(lost.length).toBeLessThanOrEqual(1)
    for (const { lease } of kvs) if (lease !== 0n) expect(restored.lease(lease)).not.toBeNull()
    expect(damage.join()).toContain('users and roles are lost')
  })
  await fc.assert(property, { seed: 1, numRuns: 25 })
})

test('recovery returns null if both the checkpoint and the index are corrupt', async () => {
  const found = await salvage({ before }, (name, content) =>
    name.startsWith('segments') ? content : flipped(content, -1),
  )
  expect(found).toMatchObject({
    contents: null,
    damage: [expect.stringMatching(/^checkpoint-/), expect.stringMatching(/^index-/)],
  })
})
