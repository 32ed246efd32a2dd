/**
 * Known differences between this server and etcd 3.4 or 3.7. In each case, this server behaves like
 * etcd 3.6.
 */
import { isDeepStrictEqual } from 'node:util'
import type { Step } from './random-requests.ts'

export interface Difference {
  readonly why: string
  covers(step: Step, theirs: unknown, ours: unknown): boolean
}

const COMPACTED = { code: 11, details: 'etcdserver: mvcc: required revision has been compacted' }

const HASH = 'Maintenance/HashKV'
/** The hash of an empty store. */
const EMPTY_HASH = '1084519789'
const NO_LEASE = 'etcdserver: requested lease not found'
const NO_KEY = 'etcdserver: key not found'
const PUT_REFUSALS = [NO_LEASE, NO_KEY]
const RANGE_REFUSALS = [
  COMPACTED.details,
  'etcdserver: mvcc: required revision is a future revision',
]

export const INTENDED: readonly Difference[] = [
  {
    why: 'HashKV returns hash_revision since etcd 3.6',
    covers: ({ method }, theirs, ours) =>
      method === HASH && isDeepStrictEqual(without(ours, 'hash_revision'), theirs),
  },
  {
    why: 'HashKV accepts the compacted revision since etcd 3.5, and the last ten compacted revisions since 3.6',
    covers: ({ method, request }, theirs, ours) =>
      method === HASH && isDeepStrictEqual(theirs, COMPACTED) && isOfRevision(ours, request),
  },
  {
    why: "after a compaction at revision 0, etcd 3.7 returns that compaction's hash instead of the latest hash",
    covers: ({ method }, theirs, ours) =>
      method === HASH &&
      isDeepStrictEqual(without(theirs, 'header'), { compact_revision: '-1', hash: EMPTY_HASH }) &&
      (ours as { compact_revision?: string }).compact_revision !== '-1',
  },
  {
    why: 'since etcd 3.6, a transaction returns the error of its first invalid operation; earlier versions check puts first',
    covers: ({ method }, theirs, ours) =>
      method === 'KV/Txn' && isRefusal(PUT_REFUSALS, theirs) && isRefusal(RANGE_REFUSALS, ours),
  },
  {
    why: 'since etcd 3.7, a put in a transaction reports a missing lease before a missing key',
    covers: ({ method }, theirs, ours) =>
      method === 'KV/Txn' && isRefusal([NO_LEASE], theirs) && isRefusal([NO_KEY], ours),
  },
]

/**
 * Returns the known difference that explains a mismatch, if any.
 *
 * The following cases differ in etcd 3.4, so they are tested separately instead:
 * - Unknown sort options, which are rejected since 3.6 and were ignored before.
 * - Watches from a negative revision, which are rejected since 3.4.34. Before, they were created
 *   and then cancelled.
 * - Delete events at the compacted revision, which are sent since 3.4.36.
 * - Progress notifications, which 3.4 sent unconditionally.
 */
export function intended(step: Step, theirs: unknown, ours: unknown): Difference | undefined {
  return INTENDED.find(({ covers }) => covers(step, theirs, ours))
}

function isRefusal(texts: readonly string[], answer: unknown): boolean {
  return texts.includes((answer as { details?: string }).details ?? '')
}

function isOfRevision(answer: unknown, asked: object): boolean {
  const { hash_revision } = answer as Record<string, unknown>
  return 'revision' in asked && hash_revision === String(asked.revision)
}

function without(answer: unknown, field: string): unknown {
  return Object.fromEntries(Object.entries(answer as object).filter(([name]) => name !== field))
}
