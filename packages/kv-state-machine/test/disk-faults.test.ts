import { captureWarnings } from '@coracle/tooling-test-support/warnings'
import { describe, expect, test, vi } from 'vitest'
import { Columns } from '../src/engine/log/columns.ts'
import type { DiskFault, DurableKvStateMachineOptions } from '../src/index.ts'
import {
  applyTo,
  bytesIn,
  fetched,
  loop,
  metaAt,
  open,
  rounds,
  signal,
  SlowFiles,
  until,
} from './on-disk.ts'
import {
  applyCompact,
  applyDelete,
  applyPut,
  op,
  pairs,
  range,
  read,
  text,
  txn,
} from './requests.ts'
import { watch, watchRequest } from './watchers.ts'

const EIO = new Error('EIO')
/** Without an event loop, only later commands continue a compaction. */
const SLOW_COMPACTION = { eventLoop: undefined as never, sweepAtOnce: 0, sweepPerCommand: 1 }

async function filled(options: DurableKvStateMachineOptions = {}) {
  const files = new SlowFiles()
  const faults: DiskFault[] = []
  const machine = await open(files, {
    eventLoop: loop,
    onFault: (fault) => faults.push(fault),
    ...options,
  })
  const warnings: string[] = []
  machine.cooperative(loop).attach?.((message, code) => warnings.push(`${code} ${message}`))
  applyPut(machine, 'a', 'OLD')
  applyPut(machine, 'a', 'NEW')
  applyPut(machine, 'GONE')
  applyDelete(machine, 'GONE')
  const fill = (): void => {
    for (let at = 0; at < 40; at++) applyPut(machine, `k${at}`, 'v'.repeat(60))
  }
  fill()
  await machine.persist(metaAt(1), { signal })
  /** Flips a bit in the last occurrence of a string in the first segment file. */
  const corrupt = (what: string): void => {
    const bytes = files.inner.readNow('segments-1', 0, Infinity)
    bytes[text(bytes).lastIndexOf(what)]! ^= 1
  }
  const shrink = async (): Promise<void> => {
    await applyTo(cooperative, { type: 'compact', request: { revision: machine.revision } })
    await machine.defragment()
    await machine.persist(metaAt(2), { signal })
  }
  const cooperative = machine.cooperative(loop)
  return { files, faults, warnings, machine, cooperative, fill, corrupt, shrink }
}

describe('disk faults', () => {
  test('a flush error is fatal, and onFault is called once with the file name', async () => {
    const { files, faults, machine, fill } = await filled()
    vi.spyOn(files, 'write').mockRejectedValue(EIO)
    fill()
    await until(() => faults.length > 0)
    expect(() => applyPut(machine, 'k')).toThrow(EIO)
    await expect(machine.persist(metaAt(2), { signal })).rejects.toThrow(EIO)
    expect(faults).toEqual([
      { kind: 'write', file: expect.stringMatching(/^segments-/), error: EIO, isFatal: true },
    ])
    expect(await machine.disk!.check()).toBe(faults[0])
  })

  test('data that violates an invariant is never written to disk', async () => {
    const { files, faults, machine, fill } = await filled()
    const names = await files.names()
    fill()
    const wrong = vi.spyOn(Columns.prototype, 'main').mockReturnValue(0)
    await until(() => faults.length > 0).finally(() => wrong.mockRestore())
    expect(faults).toMatchObject([{ kind: 'defect', isFatal: true }])
    expect(() => applyPut(machine, 'k')).toThrow('revisions do not decrease')
    expect(await files.names()).toEqual(names)
  })

  test.each(['checkpoint', 'index'])(
    'a checksum mismatch in the %s prevents startup',
    async (kind) => {
      const { files, machine } = await filled()
      await machine[Symbol.asyncDispose]()
      const name = (await files.names()).find((each) => each.startsWith(kind))!
      // The first block's checksum follows the file header and the block's length.
      files.inner.readNow(name, 0, Infinity)[10]! ^= 1
      using warnings = captureWarnings(/the store is corrupt/)
      await expect(open(files)).rejects.toThrow(/corrupt/)
      expect(warnings.messages).toEqual([expect.stringContaining(name)])
    },
  )

  test('a read error fails the request, but the store works again once the disk recovers', async () => {
    const { files, faults, machine, cooperative, shrink } = await filled()
    files.delay = () => Promise.reject(EIO)
    await expect(cooperative.range(range('a', 'z'))).rejects.toThrow(EIO)
    await expect(
      cooperative.readTxn(txn({ success: [op.range('a'), op.range('k1')] })),
    ).rejects.toThrow(EIO)
    await expect(cooperative.hashKv(0)).rejects.toThrow(EIO)
    await expect(cooperative.snapshot()[Symbol.asyncIterator]().return!()).resolves.toBeDefined()
    expect(await machine.disk!.check()).toMatchObject({
      kind: 'read',
      file: 'segments-1',
      isFatal: false,
    })
    expect(machine.disk!.faults.read).toBe(faults.length)
    files.delay = () => rounds(1)
    expect(await machine.disk!.check()).toBeNull()
    applyDelete(machine, 'a', 'z')
    await shrink()
    expect(await files.names()).not.toContain('segments-1')
  })

  test('an unreadable record causes an error only for watchers that need that record', async () => {
    const { files, machine, cooperative } = await filled()
    files.delay = () => Promise.reject(EIO)
    const stream = machine.watchStream(loop)
    const sink = { events: vi.fn(), compacted: vi.fn(), failed: vi.fn() }
    stream.watch(watchRequest('a', '', { prevKv: true }), sink)
    stream.watch(watchRequest('a', 'z', { startRevision: 1 }), sink)
    const sound = watch(stream, watchRequest('a'))
    await applyTo(cooperative, op.put('a', 'next') as never)
    await until(() => stream.bookmark !== null)
    expect(sink.failed.mock.calls).toEqual([[EIO], [EIO]])
    expect(sink.events).not.toHaveBeenCalled()
    expect(sound.events).toEqual([`${machine.revision} a=next`])
  })

  test('a failed file deletion is reported and retried', async () => {
    const { files, faults, machine } = await filled()
    vi.spyOn(files, 'remove').mockRejectedValueOnce(EIO)
    await machine.persist(metaAt(2), { signal })
    expect(faults).toMatchObject([{ kind: 'remove', isFatal: false }])
    await machine.persist(metaAt(3), { signal })
    expect(await files.names()).not.toContain(faults[0]!.file)
  })

  test.each(['OLD', 'GONE'])(
    'corruption in a compacted record is not fatal (record: %s)',
    async (what) => {
      const { files, faults, machine, cooperative, corrupt } = await filled()
      corrupt(what)
      applyCompact(machine, machine.revision)
      await machine.persist(metaAt(2), { signal })
      const other = await open(new SlowFiles().inner)
      await other.writeSnapshot(
        metaAt(2),
        (await machine.readSnapshot(other.snapshotBase()))!.chunks,
      )
      await other.adopt({ signal })
      expect(pairs(read(other, 'A', 'b'))).toEqual(['a=NEW'])
      expect(await cooperative.hashKvBefore(machine.revision)).toEqual(other.hashKv(0))
      await machine.defragment()
      await machine.persist(metaAt(3), { signal })
      expect(await files.names()).not.toContain('segments-1')
      expect(faults).toMatchObject([{ kind: 'corruption', file: 'segments-1', isFatal: false }])
      expect(await machine.disk!.check()).toBeNull()
    },
  )

  test.each(['an incremental', 'a full'])(
    '%s snapshot does not pass on a corrupt record that was compacted after its checkpoint',
    async (kind) => {
      const { machine, corrupt } = await filled()
      corrupt('OLD')
      applyCompact(machine, machine.revision)
      const other = await open(new SlowFiles().inner)
      const transfer = async (): Promise<void> => {
        const base = kind === 'a full' ? undefined : other.snapshotBase()
        const { meta, chunks } = (await machine.readSnapshot(base))!
        await other.writeSnapshot(meta, chunks)
      }
      await expect(transfer()).rejects.toMatchObject({ code: 'CORRUPT', reason: 'obsolete-data' })
      expect(machine.disk?.isCorrupted).toBe(false)
      await machine.persist(metaAt(2), { signal })
      await transfer()
      await other.adopt({ signal })
      expect(pairs(read(other, 'a'))).toEqual(['a=NEW'])
    },
  )

  test('a transfer tolerates a corrupt record that its checkpoint has yet to remove', async () => {
    const { machine, corrupt } = await filled(SLOW_COMPACTION)
    corrupt('OLD')
    applyCompact(machine, machine.revision)
    await machine.persist(metaAt(2), { signal })
    const other = await open(new SlowFiles().inner)
    const { meta, chunks } = (await machine.readSnapshot(other.snapshotBase()))!
    await other.writeSnapshot(meta, chunks)
    await other.adopt({ signal })
    expect(pairs(read(other, 'a'))).toEqual(['a=NEW'])
  })

  test('garbage collection does not copy a corrupt record that is compacted during its read', async () => {
    // Each step of the second compaction needs a turn of this loop, whose time slices end immediately.
    let nowMs = 0
    const eventLoop = { ...loop, now: () => (nowMs += 1_000) }
    const files = new SlowFiles()
    const machine = await open(files, { eventLoop, onFault() {}, fileBytes: 100_000 })
    for (const value of ['OLD', 'NEW']) applyPut(machine, 'a', value)
    for (let at = 0; at < 2_000; at++) applyPut(machine, `k${at}`)
    applyPut(machine, 'a', 'LAST')
    await machine.persist(metaAt(1), { signal })
    applyCompact(machine, 3)
    await machine.cooperative(eventLoop).finishCompaction()
    const bytes = files.inner.readNow('segments-1', 0, Infinity)
    bytes[text(bytes).indexOf('NEW')]! ^= 1
    const readsBefore = files.reads
    const defragmenting = machine.defragment()
    await until(() => files.reads > readsBefore)
    applyCompact(machine, machine.revision)
    // The next segment is read after the first one was copied.
    await until(() => files.reads > readsBefore + 1)
    await machine.persist(metaAt(2), { signal })
    const isCorrupt = (name: string) => text(files.inner.readNow(name, 0, Infinity)).includes('OEW')
    expect((await files.names()).filter(isCorrupt)).toEqual(['segments-1'])
    await defragmenting
  })

  test('garbage collection reports a fatal error if a live record is corrupt', async () => {
    const { faults, cooperative, corrupt, shrink } = await filled()
    corrupt('NEW')
    await expect(shrink()).rejects.toThrow('is corrupted')
    expect(faults[0]).toMatchObject({ kind: 'corruption', isFatal: true })
    await expect(cooperative.range(range('a'))).rejects.toThrow('is corrupted')
  })
})

describe("the node's warnings", () => {
  const WITHOUT_CALLBACK = { onFault: undefined as never }

  test.each([{}, WITHOUT_CALLBACK])('report fatal corruption once, with %o', async (options) => {
    const { machine, cooperative, corrupt, warnings } = await filled(options)
    expect(machine.disk?.isCorrupted).toBe(false)
    corrupt('NEW')
    for (const _ of [1, 2]) await expect(cooperative.range(range('a'))).rejects.toThrow('corrupted')
    expect(warnings).toEqual([expect.stringMatching(/^STATE_CORRUPTED .*segments-1.*Replace/)])
    expect(machine.disk?.isCorrupted).toBe(true)
  })

  test.each([
    [{}, []],
    [
      WITHOUT_CALLBACK,
      [/^DISK_FAULT .*EIO.*Only that operation/, /^DISK_FAULT .*no longer in use/],
    ],
  ])(
    'report each other kind of fault once, unless onFault is set: %o',
    async (options, patterns) => {
      const { machine, warnings } = await filled(options)
      for (const kind of ['read', 'read', 'corruption'] as const)
        machine.disk?.report({ kind, file: null, error: EIO, isFatal: false })
      expect(warnings).toEqual(patterns.map((pattern) => expect.stringMatching(pattern)))
      expect(machine.disk?.isCorrupted).toBe(false)
    },
  )
})

test.each([
  ['keeps a value', op.put('a', '', { ignoreValue: true })],
  ['sorts by value', op.range('a', 'l', { sortTarget: 'value', sortOrder: 'ascend' })],
])('a transaction that %s stays invisible while it waits for the disk', async (_, operation) => {
  const { files, machine, cooperative } = await filled()
  const before = machine.keyCount
  const keyCounts = new Set<number>()
  files.delay = () => rounds(3).then(() => void keyCounts.add(machine.keyCount))
  await applyTo(cooperative, { type: 'txn', request: txn({ success: [op.put('new'), operation] }) })
  expect([...keyCounts, machine.keyCount]).toEqual([before, before + 1])
})

test('an obsolete file is deleted as soon as its last reader finishes', async () => {
  const { files, machine, cooperative, shrink } = await filled()
  for (let at = 0; at < 200; at++) applyPut(machine, `l${at}`, 'v'.repeat(200))
  await machine.persist(metaAt(2), { signal })
  const contents = cooperative.contents()
  const call = { cancelled: false, onceOver: vi.fn<(end: () => void) => void>() }
  const result = await cooperative.range(range('l', 'm'), call)
  applyDelete(machine, 'a', 'z')
  applyPut(machine, 'last')
  await shrink()
  expect(await files.names()).toContain('segments-1')
  contents.close!()
  await rounds(1_000)
  expect(await files.names()).not.toContain('segments-1')
  expect(await fetched(result)).toHaveProperty('kvs.length', 200)
  call.onceOver.mock.calls[0]![0]()
  await rounds(1_000)
  expect(await bytesIn(files.inner)).toBeLessThan(3_000)
})
