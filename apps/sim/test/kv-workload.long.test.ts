import { expect, test } from 'vitest'
import { kvWorkload } from '../src/kv-workload.ts'

test('the key-value workload does not overflow the revision number in a long run', async () => {
  const workload = kvWorkload()
  const machine = workload.open()
  const put = (index: number) =>
    machine.apply([
      { index, term: 1, data: workload.encode({ type: 'put', key: 'k', value: `${index}` }) },
    ])
  for (let index = 1; index < 10_000; index += 1) await put(index)
  expect(await put(10_000)).toEqual(['9999'])
})

test('the key-value store stays consistent when its revision jumps by more than 2^32', async () => {
  const workload = kvWorkload()
  const machine = workload.open()
  const expected = new Map<string, string>()
  for (let index = 1; index <= 400; index++) {
    // Update some keys rarely, to create large revision gaps between their versions.
    const key = index % 2 === 0 ? 'frequent' : `rare ${index % 120}`
    const data = workload.encode({ type: 'put', key, value: `${index}` })
    expect(await machine.apply([{ index, term: 1, data }])).toEqual([expected.get(key) ?? null])
    expected.set(key, `${index}`)
    if (index % 10 !== 0) continue
    const restored = workload.open()
    await restored.restore(machine.snapshot())
    expect(restored.digest?.()).toBe(machine.digest?.())
  }
})
