import { Readable } from 'node:stream'
import { encodeCommand, kvStateMachine } from '@coracle/kv-state-machine'
import { expect, test } from 'vitest'
import { decodeSnapshotInfo, snapshotPieces } from '../../src/index.ts'

test('saves and restores a snapshot through the legacy API', async () => {
  const [saved, restored] = [kvStateMachine(), kvStateMachine()]
  const data = encodeCommand({ type: 'lease-grant', request: { id: 7n, ttl: 60 } })
  saved.apply([{ index: 1, term: 1, data }])
  const pieces: Uint8Array[] = []
  for await (const { bytes } of snapshotPieces(saved, async () => {})) pieces.push(bytes)
  const file = Buffer.concat(pieces)
  expect(file.length % 512).toBe(32)
  const { payloadBytes } = decodeSnapshotInfo(file)
  await restored.restore(Readable.from([file.subarray(512, 512 + payloadBytes)]))
  expect(restored.hash()).toBe(saved.hash())
})
