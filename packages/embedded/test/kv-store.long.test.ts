/** This package can also restore and recover the data of `startKvStore`. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { startMember } from '@coracle/cluster'
import {
  durableKvStateMachine,
  kvStateMachine,
  type KvStore,
  startKvStore,
} from '@coracle/kv-state-machine'
import { fileStateFiles } from '@coracle/storage-file'
import { expect, onTestFinished, test } from 'vitest'
import { recoverEmbedded, restoreEmbedded } from '../src/index.ts'

async function withStore<Result>(
  location: string,
  work: (kv: Omit<KvStore, 'node' | 'backup'>, backup: () => Promise<Buffer>) => Promise<Result>,
): Promise<Result> {
  await using files = fileStateFiles({ location: join(location, 'state') })
  await using stateMachine = durableKvStateMachine(files)
  await using kv = await startKvStore({
    stateMachine,
    cluster: (parts) => startMember({ ...parts, location: join(location, 'raft'), log() {} }),
  })
  return await work(kv, () => buffer(kv.member.backup()))
}

test('a store on cluster never reuses a revision after a restore or a recovery', async () => {
  const root = await mkdtemp(join(tmpdir(), 'kv-store-'))
  onTestFinished(() => rm(root, { recursive: true }))
  const [original, restored] = [join(root, 'original'), join(root, 'restored')]
  const { backup, lost } = await withStore(original, async (kv, takeBackup) => {
    await kv.put('key', 'saved')
    return { backup: await takeBackup(), lost: await kv.put('key', 'lost') }
  })
  await restoreEmbedded(backup, { location: restored })
  await recoverEmbedded({ location: original })
  for (const [location, text] of [
    [restored, 'saved'],
    [original, 'lost'],
  ] as const)
    await withStore(location, async (kv) => {
      expect((await kv.get('key'))?.text).toBe(text)
      expect((await kv.put('key', 'new')).revision).toBeGreaterThan(lost.revision + 1_000)
    })
})

test('a recovery accepts the log of an in-memory store, and rejects a subdirectory', async () => {
  const location = await mkdtemp(join(tmpdir(), 'kv-store-'))
  onTestFinished(() => rm(location, { recursive: true }))
  const log = { location: join(location, 'raft') }
  const inMemory = await startKvStore({
    stateMachine: kvStateMachine(),
    cluster: (parts) => startMember({ ...parts, ...log }),
  })
  await inMemory.put('key', 'value').then(() => inMemory.close())
  await expect(recoverEmbedded(log)).rejects.toThrow("is part of a member's data")
  await recoverEmbedded({ location })
  expect(await withStore(location, (kv) => kv.get('key'))).toMatchObject({ text: 'value' })
})
