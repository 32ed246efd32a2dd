/**
 * Lists the direct children of a key prefix, like a directory listing. After finding a child such
 * as `a/`, the scan skips all other keys under `a/`. The number of requests therefore depends on
 * the number of children, not the number of keys. Only standard range requests are used, so this
 * also works with etcd.
 */
import type { Children, RequestOf } from '@coracle/console/api'
import { intervalOf } from '@coracle/etcd-client/internal'
import { intersect } from './key-range.ts'
import { findChild, parseKey, formatKey } from './key-text.ts'
import type { Caller } from './operation.ts'

const PAGE_CHILDREN = 100
/** Time limit per page. Range requests can be slow on a large or remote etcd cluster. */
const PAGE_MS = 2_000

export async function children(
  request: RequestOf<'children'>,
  { etcd, options }: Caller,
): Promise<Children> {
  const prefix = parseKey(request.prefix)
  const reading = { ...options, serializable: !request.isLinearizable }
  const deadline = performance.now() + PAGE_MS
  const found: { key: string; count: number | null }[] = []
  let from: Uint8Array = parseKey(request.from)
  for (let limit = PAGE_CHILDREN; ;) {
    const rest = intersect(prefix, request.range, from)
    if (rest === null) return { children: found, next: null }
    const { pairs, count } = await etcd.range(rest, { ...reading, keysOnly: true, limit })
    const known = found.length
    for (const { key } of pairs) {
      const { name, isPrefix } = findChild(prefix, key)
      const last = found.at(-1)
      const text = formatKey(name)
      if (last?.key === text) last.count = (last.count ?? 0) + 1
      else found.push({ key: text, count: isPrefix ? 1 : null })
      from = isPrefix
        ? intervalOf({ prefix: name }).range_end
        : Buffer.concat([name, Uint8Array.of(0)])
    }
    let left = count - pairs.length
    const last = found.at(-1)
    // The last child's key count may be incomplete because of the request's limit. Fetch the exact
    // count with a separate request.
    const ofLast = last && intersect(parseKey(last.key), request.range)
    if (left > 0 && ofLast && last.count) {
      const total = await etcd.range(ofLast, { ...reading, countOnly: true })
      left -= total.count - last.count
      last.count = total.count
    }
    if (count === pairs.length) return { children: found, next: null }
    if (found.length >= PAGE_CHILDREN || performance.now() > deadline)
      return { children: found, next: left === 0 ? null : formatKey(from) }
    limit = Math.min(4 * (found.length - known), PAGE_CHILDREN - found.length)
  }
}
