/** Compares two clusters without blocking writes. */
import { inspect } from 'node:util'
import { ANY_KEY, fetchRevision, fetchUsers, nullIf } from '@coracle/backup/internal'
import { ClientError, Code } from '@coracle/etcd-client'
import { toBigInt } from '@coracle/etcd-protocol'
import { authNotEnabled, compacted } from '@coracle/etcd-protocol/errors'
import type { AuthStatusResponse, KeyValue } from '@coracle/etcd-protocol/wire'
import { MigrationError, START_AGAIN } from '../operator/error.ts'
import { type Cluster, keyAfter } from './cluster.ts'

interface Sides {
  readonly source: Cluster
  readonly target: Cluster
}

/**
 * Compares the users and roles of both clusters. Rejects with a {@link MigrationError} that lists
 * any differences, or if only the source has authentication enabled.
 */
export async function compareUsers({ source, target }: Sides): Promise<void> {
  const [old, copied] = await Promise.all([fetchUsers(source), fetchUsers(target)])
  const names = new Set([...old.keys(), ...copied.keys()])
  const changed = [...names].filter((name) => old.get(name) !== copied.get(name))
  if (changed.length > 0)
    throw new MigrationError(
      `users and roles differ: ${changed.join(', ')}. Make the same changes at the new cluster`,
    )
  if (!(await hasAuth(source))) return
  if (!(await hasAuth(target)))
    throw new MigrationError(
      'authentication is enabled at the old cluster, but not at the new one. Run `auth enable` at the new cluster',
    )
  await comparePasswords({ source, target })
}

/** The API does not reveal passwords, but each change increments the auth revision. */
async function comparePasswords({ source, target }: Sides): Promise<void> {
  const [old, copied] = await Promise.all([fetchAuthStatus(source), fetchAuthStatus(target)])
  if (old === null || copied === null) return
  const missing = toBigInt(old.authRevision) - toBigInt(copied.authRevision)
  if (missing > 0n)
    throw new MigrationError(
      `the old cluster has had ${missing} more changes to users and roles than the new one, so a password may differ. ` +
        'Set the changed passwords at the new cluster with `user passwd`. If changes were repeated or undone, set any password again until this check passes',
    )
}

function fetchAuthStatus({ client: { raw } }: Cluster): Promise<AuthStatusResponse | null> {
  return raw.call('etcdserverpb.Auth/AuthStatus', {}).catch(nullIf(Code.UNIMPLEMENTED))
}

async function hasAuth(cluster: Cluster): Promise<boolean> {
  const { raw } = cluster.client
  const status = await fetchAuthStatus(cluster)
  if (status !== null) return status.enabled
  // etcd 3.4 lacks that call, and reveals the setting only by its reason for rejecting a login.
  try {
    await raw.call('etcdserverpb.Auth/Authenticate', {})
  } catch (error) {
    if (error instanceof ClientError && error.message === authNotEnabled.message) return false
    nullIf(Code.INVALID_ARGUMENT)(error)
  }
  return true
}

/**
 * Compares all keys in the two clusters, and returns the revision that was compared. Rejects with a
 * {@link MigrationError} at the first difference. Uses range requests instead of HashKV, because
 * etcd blocks writes while hashing.
 */
export async function compareKeys(sides: Sides, signal: AbortSignal): Promise<number> {
  let revision = await fetchCommonRevision(sides)
  for (let page: Page | null = { key: ANY_KEY, limit: MIN_PAGE_KEYS }; page !== null;) {
    try {
      page = await comparePage(sides, { ...page, revision }, signal)
    } catch (cause) {
      if (!(cause instanceof ClientError) || cause.message !== compacted.message) throw cause
      // The revision was compacted during the comparison, so continue at a newer revision. Keys
      // that already matched are not checked again, because both clusters apply the same writes.
      const later = await fetchCommonRevision(sides)
      if (later === revision)
        throw new MigrationError(
          `the clusters have no revision in common, because ${revision} is compacted. Unless clients have moved already, ${START_AGAIN}`,
          { cause },
        )
      revision = later
    }
  }
  return revision
}

async function fetchCommonRevision({ source, target }: Sides): Promise<number> {
  return Math.min(await fetchRevision(target), await fetchRevision(source))
}

interface Page {
  readonly key: Uint8Array
  readonly limit: number
}

const MIN_PAGE_KEYS = 16
const MAX_PAGE_KEYS = 500
const PAGE_BYTES = 4 << 20
const PAGE_TIMEOUT_MS = 60_000

/** Compares one page of keys. Returns the next page to compare, or null after the last page. */
async function comparePage(
  { source, target }: Sides,
  page: Page & { readonly revision: number },
  signal: AbortSignal,
): Promise<Page | null> {
  const options = { signal, timeoutMs: PAGE_TIMEOUT_MS }
  // Serializable reads are safe here, because they specify a fixed revision.
  const request = { ...page, serializable: true }
  const found = await target.client.raw.call(
    'etcdserverpb.KV/Range',
    { ...request, range_end: ANY_KEY },
    options,
  )
  // Limit the page size in bytes before reading the same keys from the source. A page of large
  // values could otherwise slow down production traffic.
  const copied = withinPage(found.kvs)
  const more = found.more || copied.length < found.kvs.length
  // Set the range end to the end of this page. etcd scans the entire requested range even if a
  // limit is set.
  const end = more ? keyAfter((copied.at(-1) as KeyValue).key) : ANY_KEY
  const { kvs: old } = await source.client.raw.call(
    'etcdserverpb.KV/Range',
    { ...request, range_end: end, limit: copied.length + 1 },
    options,
  )
  for (let at = 0; at < Math.max(old.length, copied.length); at++) {
    const difference = describeDifference(old[at], copied[at])
    if (difference !== null)
      throw new MigrationError(
        `the keys differ at revision ${page.revision}: ${difference}; ${START_AGAIN}`,
      )
  }
  if (!more) return null
  const bytes = copied.reduce((sum, pair) => sum + countBytes(pair), 0)
  const fitting = Math.max(1, Math.floor((copied.length * PAGE_BYTES) / bytes))
  return { key: end, limit: Math.min(fitting, 2 * page.limit, MAX_PAGE_KEYS) }
}

/** Truncates the list to PAGE_BYTES, keeping at least one pair. */
function withinPage(pairs: readonly KeyValue[]): readonly KeyValue[] {
  let bytes = 0
  const beyond = pairs.findIndex((pair, at) => (bytes += countBytes(pair)) > PAGE_BYTES && at > 0)
  return beyond < 0 ? pairs : pairs.slice(0, beyond)
}

function countBytes({ key, value }: KeyValue): number {
  return key.length + value.length
}

const NUMBERS = ['mod_revision', 'create_revision', 'version', 'lease'] as const

/**
 * Describes the difference between a source key-value pair and its copy, or returns null if they
 * are equal. Assumes that all preceding keys matched.
 */
function describeDifference(
  old: KeyValue | undefined,
  copied: KeyValue | undefined,
): string | null {
  const order = old && copied ? Buffer.compare(old.key, copied.key) : 0
  if (!copied || order < 0) return `${formatKey(old)} is only in the old cluster`
  if (!old || order > 0) return `${formatKey(copied)} is only in the new cluster`
  const field = NUMBERS.find((name) => toBigInt(old[name]) !== toBigInt(copied[name]))
  if (field !== undefined)
    return `${formatKey(old)} has the ${field} ${toBigInt(old[field])} in the old cluster and ${toBigInt(copied[field])} in the new`
  return Buffer.compare(old.value, copied.value) === 0
    ? null
    : `${formatKey(old)} has a different value in the new cluster`
}

function formatKey(pair: KeyValue | undefined): string {
  return inspect(new TextDecoder().decode(pair?.key))
}
