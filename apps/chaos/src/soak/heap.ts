/** Summarizes a V8 heap snapshot. */

export interface HeapSnapshot {
  readonly snapshot: {
    readonly meta: { readonly node_fields: string[]; readonly node_types: [string[]] }
  }
  readonly nodes: readonly number[]
  readonly strings: readonly string[]
}

/** These types grow and shrink as V8 compiles and discards code. */
const ENGINE_TYPES = new Set(['code', 'hidden', 'object shape', 'synthetic'])

/**
 * Counts heap objects by class and other values by type. The reported total size includes buffers.
 */
export function summarizeHeap({ snapshot, nodes, strings }: HeapSnapshot): Record<string, number> {
  const { node_fields: fields, node_types: types } = snapshot.meta
  const totals: Record<string, number> = {}
  const add = (metric: string, amount: number): void => {
    totals[metric] = (totals[metric] ?? 0) + amount
  }
  for (let node = 0; node < nodes.length; node += fields.length) {
    const field = (name: string): number => nodes[node + fields.indexOf(name)] ?? 0
    const type = types[0][field('type')] ?? ''
    if (ENGINE_TYPES.has(type)) continue
    const name = type === 'object' ? strings[field('name')] : `(${type})`
    // Count timers in the heap, because `process.getActiveResourcesInfo` omits unref'd timers.
    add(name === 'Timeout' ? 'timers' : `objects: ${name}`, 1)
    add('heap bytes', field('self_size'))
  }
  return totals
}
