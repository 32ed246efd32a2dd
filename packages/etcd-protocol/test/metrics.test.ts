import { expect, test } from 'vitest'
import { formatFamilies, type Labels, mergeMetrics, sortAllLabels } from '../src/metrics.ts'

const HEAD = '# HELP m Help.\n# TYPE m gauge\n'
const format = (labels: Labels, value = 1) =>
  formatFamilies([{ name: 'm', type: 'gauge', help: 'Help.', samples: [{ labels, value }] }])

test('label values are escaped', () => {
  expect(format({ a: '"\\\n' })).toBe(`${HEAD}m{a="\\"\\\\\\n"} 1\n`)
})

test('mergeMetrics removes duplicate headers and series', () => {
  expect(mergeMetrics([format({}), format({ a: '} ' }), format({}, 2)])).toBe(
    `${HEAD}m 1\nm{a="} "} 1\n`,
  )
})

test('sorts labels by name, with the histogram label `le` last', () => {
  expect(sortAllLabels('m{le="1",z="",a=""} 1\n')).toBe('m{a="",z="",le="1"} 1\n')
})
