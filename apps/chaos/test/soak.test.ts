import { expect, test } from 'vitest'
import { SAMPLES, trendsOf } from '../src/soak/growth.ts'
import { summarizeHeap } from '../src/soak/heap.ts'

function isGrowing(metric: string, valueAt: (sample: number) => number): boolean {
  const samples = Array.from({ length: SAMPLES }, (_, index) => ({
    time: '',
    cycles: index,
    metrics: { member: { [metric]: valueAt(index) } },
  }))
  return trendsOf(samples).some((trend) => trend.isGrowing)
}

test.each([
  ['objects: Watcher', 30],
  ['objects: Object', 2_000],
  ['timers', 2],
  ['descriptors', 2],
  ['heap bytes', 300_000],
  ['disk bytes: log', 5 << 20],
  ['resident bytes', 20 << 20],
  ['time: restart in ms', 100],
])('reports a leak if the metric "%s" grows by %d per sample', (metric, step) => {
  expect(isGrowing(metric, (sample) => sample * step)).toBe(true)
})

test.each<[string, (sample: number) => number]>([
  ['growth during the warm-up', (sample) => Math.min(sample, 3) * 1_000],
  ['a sawtooth', (sample) => (sample % 4) * 1_000],
  ['a spike in the last sample', (sample) => (sample === SAMPLES - 1 ? 1_000 : 0)],
])('does not report %s as a leak', (_, valueAt) => {
  expect(isGrowing('timers', valueAt)).toBe(false)
})

test('a heap summary counts classes, types and scheduled timers, and omits compiled code', () => {
  const summary = summarizeHeap({
    snapshot: {
      meta: {
        node_fields: ['type', 'name', 'self_size', 'edge_count'],
        edge_fields: ['name_or_index', 'to_node'],
        node_types: [['object', 'string', 'code']],
      },
    },
    nodes: [
      [2, 3, 16, 1],
      [0, 1, 4, 1],
      [0, 1, 32, 1],
      [0, 0, 1, 0],
      [0, 0, 2, 0],
      [1, 0, 8, 0],
    ].flat(),
    // Only the first timer is linked to another timer.
    edges: [
      [0, 0],
      [2, 8],
      [2, 0],
    ].flat(),
    strings: ['Watcher', 'Timeout', '_idleNext', 'other'],
  })
  expect(summary).toEqual({
    'objects: Watcher': 2,
    'objects: (string)': 1,
    timers: 1,
    'objects: Timeout': 1,
    'heap bytes': 47,
  })
})
