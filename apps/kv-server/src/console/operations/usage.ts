/** Storage usage by prefix, for the UI and `coracle du`. */
import type { RequestOf, Size, Usage } from '@coracle/console/api'
import type { Pair } from '@coracle/etcd-client'
import { intervalOf } from '@coracle/etcd-client/internal'
import { toSafeInteger } from '@coracle/etcd-protocol'
import type { PrefixUsage } from '@coracle/etcd-protocol/wire'
import { ConsoleError, nullIfUnsupported } from './failure.ts'
import { findChild, parseKey, formatKey } from './key-text.ts'
import { type Caller, SCAN_TIMEOUT_MS } from './operation.ts'

type Child = Size & { readonly key: Uint8Array }

interface Sizes {
  readonly total: Size
  readonly children: readonly Child[]
}

const NOTHING: Size = { keys: 0, liveBytes: 0, historyBytes: 0 }

const PAGE_BYTES = 16 << 20
const FIRST_PAGE_PAIRS = 16
const MAX_PAGE_PAIRS = 1_000

/** Returns the usage of a prefix and its `limit` largest children. */
export async function usage(
  request: RequestOf<'usage'>,
  caller: Caller,
  limit = 50,
): Promise<Usage> {
  const prefix = parseKey(request.prefix)
  const reported = await fetchReportedSizes(prefix, limit, caller).catch(nullIfUnsupported)
  if (reported === null && !request.mayReadValues)
    throw new ConsoleError('unsupported', 'this server does not report sizes')
  const { total, children } = reported ?? (await countedSizes(prefix, limit, caller))
  const rest = children.reduce((left: Size, child) => sum(left, child, -1), total)
  return {
    prefix: formatKey(prefix),
    total,
    children: children.map((child) => ({
      ...child,
      key: formatKey(child.key),
      isPrefix: findChild(prefix, child.key).isPrefix,
    })),
    rest: rest.liveBytes + rest.historyBytes > 0 ? rest : null,
    hasHistory: reported !== null,
  }
}

function sum(a: Size, b: Size, sign = 1): Size {
  return {
    keys: a.keys + sign * b.keys,
    liveBytes: a.liveBytes + sign * b.liveBytes,
    historyBytes: a.historyBytes + sign * b.historyBytes,
  }
}

async function fetchReportedSizes(
  prefix: Uint8Array,
  limit: number,
  { etcd, options }: Caller,
): Promise<Sizes> {
  const { total, children } = await etcd.raw.call(
    'coracle.Inspection/Usage',
    { prefix, limit },
    { ...options, timeoutMs: SCAN_TIMEOUT_MS },
  )
  const toSize = ({ keys, live_bytes, history_bytes }: PrefixUsage): Size => ({
    keys: toSafeInteger(keys),
    liveBytes: toSafeInteger(live_bytes),
    historyBytes: toSafeInteger(history_bytes),
  })
  return {
    total: total ? toSize(total) : NOTHING,
    children: children.map((child) => ({ ...toSize(child), key: child.key })),
  }
}

async function countedSizes(prefix: Uint8Array, limit: number, caller: Caller): Promise<Sizes> {
  const largest = (all: Child[]): Child[] =>
    all.sort((a, b) => b.liveBytes - a.liveBytes).slice(0, limit)
  let total = NOTHING
  let children: Child[] = []
  for await (const pairs of fetchPages(prefix, caller)) {
    for (const { key, value } of pairs) {
      const size = { keys: 1, liveBytes: key.length + value.length, historyBytes: 0 }
      const { name } = findChild(prefix, key)
      const last = children.at(-1)
      if (last && Buffer.compare(last.key, name) === 0) Object.assign(last, sum(last, size))
      else children.push({ ...size, key: name })
      total = sum(total, size)
    }
    // Keep the last child prefix regardless of its size, because its keys may continue on the next
    // page.
    children = [...largest(children.slice(0, -1)), ...children.slice(-1)]
  }
  return { total, children: largest(children) }
}

/**
 * Reads a prefix in pages of about `PAGE_BYTES`, because etcd buffers each response in memory.
 * Range requests have no byte limit, so the key limit is estimated from the previous page's size.
 */
async function* fetchPages(
  prefix: Uint8Array,
  { etcd, options }: Caller,
): AsyncIterable<readonly Pair[]> {
  const { key, range_end: to } = intervalOf({ prefix })
  for (let from = key, limit = FIRST_PAGE_PAIRS, revision = 0; ;) {
    const page = await etcd.range(
      { from, to },
      { ...options, timeoutMs: SCAN_TIMEOUT_MS, limit, revision },
    )
    yield page.pairs
    const last = page.pairs.at(-1)
    if (!page.more || last === undefined) return
    const bytes = page.pairs.reduce((total, pair) => total + pair.key.length + pair.value.length, 0)
    limit = Math.min(Math.ceil((limit * PAGE_BYTES) / bytes), 4 * limit, MAX_PAGE_PAIRS)
    from = Buffer.concat([last.key, Uint8Array.of(0)])
    revision ||= page.revision
  }
}
