import { expect, test, vi } from 'vitest'
import type { KvStore } from '../src/index.ts'
import { startCluster } from './kv-cluster.ts'

const LIMIT = 10_000
const [TEXT, BYTES] = ['x'.repeat(LIMIT + 1), new Uint8Array(LIMIT + 1)]
const PART = 'x'.repeat(LIMIT / 2)

test.each<[string, (kv: KvStore) => Promise<unknown>]>([
  ['a string value', (kv) => kv.put('k', TEXT)],
  ['a byte value', (kv) => kv.put('k', BYTES, { previous: true })],
  ['a key', (kv) => kv.put(TEXT, '')],
  ['a deleted key', (kv) => kv.delete(BYTES)],
  ['a deleted prefix', (kv) => kv.delete({ prefix: TEXT })],
  ['the start of a range', (kv) => kv.delete({ from: TEXT })],
  ['the end of a range', (kv) => kv.delete({ from: 'a', to: TEXT })],
  ['a compared value', (kv) => kv.txn({ compare: [{ key: 'k', value: TEXT }] })],
  ['a compared key', (kv) => kv.txn({ compare: [{ key: TEXT, version: 0 }] })],
  ['a get', (kv) => kv.txn({ failure: [{ get: TEXT }] })],
  [
    'the sum of both branches',
    (kv) => kv.txn({ success: [{ put: 'k', value: PART }], failure: [{ delete: PART }] }),
  ],
])('a write is rejected before it is encoded if %s is too large', async (_, write) => {
  const { kv, node } = await startCluster({ maxCommandBytes: LIMIT })
  using encode = vi.spyOn(TextEncoder.prototype, 'encode')
  using propose = vi.spyOn(node, 'propose')
  await expect(write(kv)).rejects.toMatchObject({ name: 'RaftError', code: 'PROPOSAL_TOO_LARGE' })
  expect(encode.mock.calls.filter(([text = '']) => text.length > 1_000)).toEqual([])
  expect(propose).not.toHaveBeenCalled()
})

test('the limit of a write follows the options of the node', async () => {
  const { kv, node } = (await startCluster({ maxCommandBytes: LIMIT })).leader
  // The command also has a header of 11 bytes.
  await kv.put('k', 'x'.repeat(LIMIT - 12))
  await node.reconfigure({ maxCommandBytes: 2 * LIMIT })
  expect(await kv.put('k', TEXT)).toEqual({ revision: 3 })
})

test('long keys are accepted where they are not part of a command', async () => {
  const { kv } = await startCluster({ maxCommandBytes: LIMIT })
  expect(await kv.delete({ from: TEXT, to: 'a' })).toMatchObject({ deleted: 0 })
  expect(await kv.delete({ from: `${TEXT}b`, to: `${TEXT}a` })).toMatchObject({ deleted: 0 })
  expect(await kv.get(TEXT)).toBeNull()
})

test('an exceeded quota and an abort take precedence over the size of a write', async () => {
  const { kv } = await startCluster({ maxCommandBytes: LIMIT, quotaBackendBytes: LIMIT })
  await expect(kv.put('k', TEXT)).rejects.toMatchObject({ code: 'NO_SPACE' })
  await expect(kv.delete(TEXT, { signal: AbortSignal.abort('reason') })).rejects.toBe('reason')
})
