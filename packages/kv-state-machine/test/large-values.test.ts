import { LONG } from '@coracle/tooling-vitest/long'
import { expect, test } from 'vitest'
import { kvStateMachine } from '../src/index.ts'
import { startCluster } from './kv-cluster.ts'
import { applyPut, read } from './requests.ts'

test.each([20_000, 65_536, 100_000, 140_000, 300_000])(
  'values of %i bytes take little more memory than their size',
  LONG,
  (bytes) => {
    const machine = kvStateMachine()
    for (let at = 0; at < 100; at++)
      applyPut(machine, `${at}`, '', { value: new Uint8Array(bytes) })
    expect(machine.size).toBeLessThan(1.1 * 100 * bytes + 256 * 1_024)
  },
)

test('values of mixed sizes are read back unchanged', () => {
  const machine = kvStateMachine()
  const sizes = [65_536, 1, 16_300, 200_000, 70_000, 300_000, 5, 130_000]
  const values = Array.from({ length: 40 }, (_, at) =>
    Buffer.alloc(sizes[(at * at + at / 8) & 7]!, at),
  )
  for (const [at, value] of values.entries()) applyPut(machine, `${at}`, '', { value })
  for (const [at, value] of values.entries())
    expect(value.equals(read(machine, `${at}`).kvs[0]!.value)).toBe(true)
})

test("a store's compactions save their hashes only once another caller can request them", async () => {
  const { kv, stateMachine } = await startCluster({ autoCompaction: false })
  for (let at = 0; at < 20; at++) await kv.put('k', `${at}`)
  for (const revision of [4, 6]) await kv.compact(revision, { physical: true })
  const reader = stateMachine.cooperative(kv.environment!)
  expect(await reader.hashKvBefore(4)).toMatchObject({ code: 'COMPACTED' })
  const before = await reader.hashKv(10)
  for (const revision of [10, 15]) await kv.compact(revision, { physical: true })
  expect(await reader.hashKvBefore(10)).toEqual(before)
})
