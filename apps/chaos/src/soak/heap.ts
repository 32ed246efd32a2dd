/** Summarizes a V8 heap snapshot. */

export interface HeapSnapshot {
  readonly snapshot: {
    readonly meta: {
      readonly node_fields: string[]
      readonly node_types: [string[]]
      readonly edge_fields: string[]
    }
  }
  readonly nodes: readonly number[]
  /** The references of each node in turn. */
  readonly edges: readonly number[]
  readonly strings: readonly string[]
}

/** These types grow and shrink as V8 compiles and discards code. */
const ENGINE_TYPES = new Set(['code', 'hidden', 'object shape', 'synthetic'])

/**
 * Counts heap objects by class and other values by type. The reported total size includes buffers.
 */
export function summarizeHeap(heap: HeapSnapshot): Record<string, number> {
  const { snapshot, nodes, strings } = heap
  const { node_fields: fields, node_types: types } = snapshot.meta
  const totals: Record<string, number> = {}
  const add = (metric: string, amount: number): void => {
    totals[metric] = (totals[metric] ?? 0) + amount
  }
  let nextEdge = 0
  for (let node = 0; node < nodes.length; node += fields.length) {
    const field = (name: string): number => nodes[node + fields.indexOf(name)] ?? 0
    const firstEdge = nextEdge
    nextEdge += field('edge_count')
    const type = types[0][field('type')] ?? ''
    if (ENGINE_TYPES.has(type)) continue
    const name = type === 'object' ? strings[field('name')] : `(${type})`
    // Count timers in the heap, because `process.getActiveResourcesInfo` omits unref'd timers.
    const isTimer = name === 'Timeout' && isScheduled(heap, firstEdge, nextEdge)
    add(isTimer ? 'timers' : `objects: ${name}`, 1)
    add('heap bytes', field('self_size'))
  }
  return totals
}

/**
 * Whether a timer is in one of Node's timer lists. Others are ordinary objects: after a reconnect, for
 * example, a gRPC call's stack trace retains the previous channel with its cleared timers.
 */
function isScheduled(
  { snapshot: { meta }, nodes, edges, strings }: HeapSnapshot,
  firstEdge: number,
  endEdge: number,
): boolean {
  for (let edge = firstEdge; edge < endEdge; edge++) {
    const field = (name: string): number =>
      edges[edge * meta.edge_fields.length + meta.edge_fields.indexOf(name)] ?? 0
    if (strings[field('name_or_index')] !== '_idleNext') continue
    const next = strings[nodes[field('to_node') + meta.node_fields.indexOf('name')] ?? 0]
    return next === 'Timeout' || next === 'TimersList'
  }
  // Counting too many is safer, should Node change its layout.
  return true
}
