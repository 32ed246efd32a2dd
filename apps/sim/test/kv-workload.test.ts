import { expect, test } from 'vitest'
import { kvWorkload } from '../src/kv-workload.ts'

test('the jumps of a long run do not use up the revisions', async () => {
  const workload = kvWorkload()
  const machine = workload.open()
  const put = (index: number) =>
    machine.apply([
      { index, term: 1, data: workload.encode({ type: 'put', key: 'k', value: `${index}` }) },
    ])
  for (let index = 1; index < 10_000; index += 1) await put(index)
  expect(await put(10_000)).toEqual(['9999'])
})
