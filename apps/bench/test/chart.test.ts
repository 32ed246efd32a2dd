import { expect, test } from 'vitest'
import { selectGroups } from '../src/chart/selection.ts'
import { drawChart, type Group } from '../src/chart/svg.ts'
import { relativeTo } from '../src/statistics.ts'

const point = (median: number, min = median, max = median) => ({
  label: 'a < b & c',
  median,
  min,
  max,
})
const draw = (...points: Group['points']) => drawChart([{ title: 'title', points }], [])
const dots = (svg: string) => [...svg.matchAll(/cx="(.*?)"/g)].map(([, x]) => Number(x))

test('the axis is logarithmic and extends to the most extreme ratios', () => {
  const svg = draw(...[0.001, 0.01, 0.1, 1, 10, 100].map((ratio) => point(ratio)))
  expect(dots(svg)).toEqual([350, 418, 486, 554, 622, 690])
  expect(svg).toMatch(/<line x1="554".*class="parity"/)
})

test('a range spans the minimum and maximum, and the median determines its color', () => {
  const svg = draw(point(0.2), point(3), point(0.5, 0.2, 3))
  const [min, max] = dots(svg)
  expect(svg).toMatch(new RegExp(`<line x1="${min}".* x2="${max}".*class="worse"`))
})

test('labels are escaped', () => {
  expect(draw(point(1))).toContain('>a &lt; b &amp; c<')
})

test.each([0, Number.NaN, Infinity])('a ratio of %d is rejected', (ratio) => {
  expect(() => draw(point(ratio))).toThrow('must be positive and finite')
})

test('a chart without results is rejected', () => {
  expect(() => draw()).toThrow('no results')
})

test('the selection inverts cost ratios and reports missing results', () => {
  const comparison = relativeTo('etcd', { Coracle: [2, 4, 8], etcd: [1, 1, 1] })
  const { groups, missing } = selectGroups([
    { what: 'put, 1 client', unit: '/s', ...comparison },
    { what: 'startup CPU time', unit: 'ms', ...comparison },
  ])
  expect(groups).toHaveLength(1)
  expect(groups[0]?.points).toEqual([
    { label: 'put, 1 client', median: 4, min: 2, max: 8 },
    { label: 'startup CPU time', median: 0.25, min: 0.125, max: 0.5 },
  ])
  expect(missing).toContain('Server vs. etcd: put, 1,000 clients')
})
