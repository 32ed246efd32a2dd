import { buffer } from 'node:stream/consumers'
import { encodeSnapshot, type KvContents, kvStateMachine } from '@coracle/kv-state-machine'
import { expect, test } from 'vitest'
import { openBackup, toFirstContents } from '../src/index.ts'
import { dropCompacted } from '../src/restore/compact.ts'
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
