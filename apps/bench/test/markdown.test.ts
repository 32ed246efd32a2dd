import { expect, test } from 'vitest'
import { markdown } from '../src/markdown.ts'
import { relativeTo } from '../src/statistics.ts'

test('tables show medians with their range, and unfavorable ratios in bold', () => {
  const comparison = relativeTo('b', { a: [10, 20, 60], b: [10, 10, 10] })
  const text = markdown([
    { what: 'put', unit: '/s', ...comparison },
    { what: 'pause', unit: 'ms', ...comparison, note: 'idle' },
  ])
  expect(text.split('\n')).toEqual([
    '| benchmark | a | b | a / b |',
    '|---|--:|--:|--:|',
    '| put | 20 (10–60) | 10 | 2.00 (1.00–6.00) |',
    '| pause (ms) | 20 (10–60) | 10 | **2.00** (1.00–6.00) |',
    '',
    '- pause: idle',
  ])
})

test('multiple ratios and single measurements get separate tables', () => {
  const text = markdown([
    { section: 'reads', what: 'get', unit: '/s', ...relativeTo('c', { a: [1], b: [4], c: [2] }) },
    { what: 'append', unit: '/s', value: 1.5 },
  ])
  expect(text.split('\n\n')).toEqual([
    '| reads | a / c | b / c |\n|---|--:|--:|\n| get | **0.50** | 2.00 |',
    '| reads | a | b | c |\n|---|--:|--:|--:|\n| get | 1 | 4 | 2 |',
    '| benchmark | result |\n|---|--:|\n| append (/s) | 1.50 |',
  ])
})
