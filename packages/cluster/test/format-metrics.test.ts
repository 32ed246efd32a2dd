import { expect, test } from 'vitest'
import { formatMetrics } from '../src/index.ts'
import { start } from './support.ts'

test('formatMetrics labels the series of one or several members', async () => {
  const health = (await start({})).health()
  const linesOf = (text: string) => text.match(/^(# TYPE )?coracle_cluster_warnings.*/gm)
  const members = ['a', 'b'].map((store) => ({ health, labels: { store } }))
  expect(linesOf(formatMetrics(members))).toEqual([
    '# TYPE coracle_cluster_warnings gauge',
    'coracle_cluster_warnings{store="a"} 0',
    'coracle_cluster_warnings{store="b"} 0',
  ])
  expect(formatMetrics(health, { store: 'a' })).toBe(formatMetrics(members.slice(0, 1)))
})
