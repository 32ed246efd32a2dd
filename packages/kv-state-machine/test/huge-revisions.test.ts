import { memoryStateFiles } from '@coracle/raft-core'
import { expect, test } from 'vitest'
import type { KvMachine } from '../src/machine/state-machine.ts'
import { metaAt, open, signal } from './on-disk.ts'
import { apply, applyCompact, applyPut, bytes, read } from './requests.ts'
import written from './wrapped-revisions.json' with { type: 'json' }

test('garbage collection does not merge records that are 2^31 or more revisions apart', async () => {
  const machine = await open(memoryStateFiles())
  for (const key of 'abcde') {
    applyPut(machine, key)
    applyPut(machine, 'z', 'v'.repeat(300))
    apply(machine, { type: 'new-cluster', request: { bumpRevision: 1e9 } })
  }
  await machine.defragment()
  expect(read(machine, 'a', 'z', { minModRevision: 3e9 }).kvs).toHaveLength(2)
  for (const { columns, count } of (machine as unknown as KvMachine)['parts'].state.mvcc.log
    .segments)
    expect(columns.main(count - 1) - columns.firstRevision).toBeLessThan(2 ** 31)
})

test.each(Object.entries(written))(
  'repairs overflowed revisions in files written by version 0.1 (case: %s)',
  async (_, state) => {
    const files = memoryStateFiles()
    for (const [name, base64] of Object.entries(state.files))
      await files.write(name, once(bytes(atob(base64))))
    const machine = await open(files)
    expect(machine.hashKv(0)).toEqual(state.hashKv)
    const other = await open(memoryStateFiles())
    await other.writeSnapshot(metaAt(1), (await machine.readSnapshot(other.snapshotBase()))!.chunks)
    await other.adopt({ signal })
    expect(other.hashKv(0)).toEqual(state.hashKv)
  },
)

test('writes succeed up to the maximum revision and are rejected beyond it', async () => {
  const files = memoryStateFiles()
  const machine = await open(files)
  apply(machine, { type: 'new-cluster', request: { bumpRevision: 2 ** 53 - 4 } })
  expect(applyPut(machine, 'a')).toMatchObject({ revision: 2 ** 53 - 2 })
  expect(applyPut(machine, 'b')).toMatchObject({ code: 'NO_SPACE' })
  applyCompact(machine, machine.revision)
  await machine.persist(metaAt(1), { signal })
  expect(read(await open(files), 'a', 'z').kvs).toMatchObject([{ modRevision: 2 ** 53 - 2 }])
})

async function* once(chunk: Uint8Array): AsyncGenerator<Uint8Array> {
  yield chunk
}
