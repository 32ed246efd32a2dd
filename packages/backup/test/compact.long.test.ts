import { buffer } from 'node:stream/consumers'
import { type KvContents, kvStateMachine } from '@coracle/kv-state-machine'
import { encodeSnapshot } from '@coracle/kv-state-machine/internal'
import { collectGarbage } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { openBackup } from '../src/index.ts'
import { dropCompacted } from '../src/restore/compact.ts'
import { toFirstContents } from '../src/restore/first-contents.ts'
import { listPairs, newBackedUp, saved } from './support.ts'

async function load(contents: KvContents): Promise<readonly string[]> {
  const machine = kvStateMachine()
  await machine.restore(encodeSnapshot(contents))
  return listPairs(machine)
}

test('bumping the revision removes old key versions from the restored snapshot', async () => {
  const { client, to } = await newBackedUp()
  for (let at = 0; at < 20; at++)
    for (const key of ['kept', `deleted/${at}`]) await client.put(key, 'v'.repeat(50_000))
  await client.delete({ prefix: 'deleted/' })
  await using state = await openBackup({ from: to, revision: await saved(client) })
  expect((await buffer(state.snapshot())).length).toBeLessThan(200_000)
  expect((await buffer(state.snapshot({ bumpRevision: 1 }))).length).toBeLessThan(200_000)
  expect((await buffer(state.snapshot({ bumpRevision: 0 }))).length).toBeGreaterThan(2_000_000)
})

test('removing compacted history preserves all live keys at any memory limit', async () => {
  const { client, to } = await newBackedUp()
  for (let at = 0; at < 60; at++) {
    const success = [
      { put: `a${at % 11}`, value: `${at}` },
      { put: `b${at % 3}`, value: '' },
    ]
    await client.txn({ success })
    if (at % 2 === 1) await client.delete(`a${(at * 7) % 11}`)
  }
  await using state = await openBackup({ from: to, revision: await saved(client) })
  const contents = toFirstContents(state.contents, 1e9)
  const expected = await load(contents)
  for (let maxIndexBytes = 0; maxIndexBytes < 2_000; maxIndexBytes += 60)
    expect(await load(dropCompacted(contents, maxIndexBytes))).toEqual(expected)
})

test('removing compacted history does not keep the keys on the heap', async () => {
  const [batches, length] = [100, 1_000]
  const heapBytes: number[] = []
  const measureHeap = (): void => {
    collectGarbage()
    heapBytes.push(process.memoryUsage().heapUsed)
  }
  async function* changes() {
    measureHeap()
    for (let at = 0; at < 2 * batches; at++)
      yield Array.from({ length }, (_, index) => ({
        kv: {
          key: Buffer.from(`${at % batches}/${index}`.padStart(100)),
          version: at < batches ? 1 : 2,
        },
        isDeletion: false,
      }))
    measureHeap()
  }
  const kept = [0, 0, 0]
  const contents = { revision: 1, compactRevision: 1, changes } as unknown as KvContents
  for await (const batch of dropCompacted(contents).changes())
    for (const { kv } of batch) kept[kv.version]!++
  expect(kept).toEqual([0, 0, batches * length])
  expect(heapBytes[1]! - heapBytes[0]!).toBeLessThan(40 * batches * length)
})
