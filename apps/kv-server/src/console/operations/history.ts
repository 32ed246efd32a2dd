/** Operations for browsing key history and restoring deleted keys. */
import type { Deletion, Failure, History, RequestOf, Version } from '@coracle/console/api'
import type { Pair } from '@coracle/etcd-client'
import { hasMessage } from '@coracle/etcd-client/internal'
import { toSafeInteger } from '@coracle/etcd-protocol'
import { formatCount } from '../../base/text/units.ts'
import { ConsoleError, toFailure, nullIfUnsupported } from './failure.ts'
import { formatKey, formatStart, parseKey } from './key-text.ts'
import { type Caller, type Handlers, PREVIEW_KEYS, SCAN_TIMEOUT_MS } from './operation.ts'

const PAGE = 30
/** The number of keys restored concurrently. */
const RESTORE_BATCH = 64
/** The most deletions that a member lists. */
const MAX_DELETIONS = 1_000
/** Less than `MAX_DELETIONS`, so that the listed deletions can be restored although more follow. */
const LISTED_DELETIONS = 500
const RESTORE_ADVICE: Partial<Record<Failure['reason'], string>> = {
  denied: '; choose a prefix that you may write',
  unavailable: '; retry to restore the rest',
}

/** The keys under a prefix at a revision. */
interface Source {
  readonly prefix: string
  readonly revision: number
  /** If set, only the keys that the next revision deleted are included, and this is their number. */
  readonly count?: number
}

export const HISTORY_OPERATIONS: Handlers<'history' | 'deletions' | 'previewRestore' | 'restore'> =
  {
    async history(request, caller): Promise<History> {
      const listed = await listedVersions(request, caller).catch(nullIfUnsupported)
      const versions = listed ?? (await scanVersions(request, caller))
      return {
        versions: versions.slice(0, PAGE),
        hasMore: versions.length > PAGE,
        hasDeletions: listed !== null,
      }
    },
    async deletions(request, caller) {
      const found = await listDeletions(request, LISTED_DELETIONS + 1, caller)
      return {
        deletions: found.slice(0, LISTED_DELETIONS),
        hasMore: found.length > LISTED_DELETIONS,
      }
    },
    async previewRestore(request, caller) {
      const preview = { count: 0, keys: [] as string[] }
      for (const source of await listSources(request, caller)) {
        preview.count += source.count ?? 0
        if (preview.keys.length === PREVIEW_KEYS) continue
        for await (const pairs of readDeleted(source, true, caller)) {
          preview.keys.push(
            ...pairs.slice(0, PREVIEW_KEYS - preview.keys.length).map(({ key }) => formatKey(key)),
          )
          if (source.count === undefined) preview.count += pairs.length
          else if (preview.keys.length === PREVIEW_KEYS) break
        }
      }
      return preview
    },
    /**
     * Restores deleted keys. Each key gets its own transaction, because the cluster's transaction
     * size limit is unknown.
     */
    async restore(request, caller) {
      const { etcd, options } = caller
      let restored = 0
      let outcome: Failure['outcome'] = 'not-applied'
      const create = async ({ key, value }: Pair): Promise<void> => {
        const { succeeded } = await etcd
          .txn({ compare: [{ key, version: 0 }], success: [{ put: key, value }] }, options)
          .catch((error: unknown) => {
            if (toFailure(error).outcome === 'unknown') outcome = 'unknown'
            throw error
          })
        restored += Number(succeeded)
      }
      try {
        for (const source of await listSources(request, caller))
          for await (const pairs of readDeleted(source, false, caller))
            for (const result of await Promise.allSettled(pairs.map(create)))
              if (result.status === 'rejected') throw result.reason
        return null
      } catch (error) {
        const { reason, message } = toFailure(error)
        throw new ConsoleError(
          reason,
          `${message} ${formatCount(restored)} ${restored === 1 ? 'key was' : 'keys were'} restored${RESTORE_ADVICE[reason] ?? ''}.`,
          outcome,
        )
      }
    },
  }

async function listDeletions(
  { prefix, isLinearizable = false }: RequestOf<'deletions'>,
  limit: number,
  { etcd, options }: Caller,
): Promise<Deletion[]> {
  const listed = parseKey(prefix)
  const { deletions } = await etcd.raw.call(
    'coracle.Inspection/Deletions',
    { prefix: listed, limit, linearizable: isLinearizable },
    { ...options, timeoutMs: SCAN_TIMEOUT_MS },
  )
  return deletions.map((each) => {
    const count = toSafeInteger(each.keys)
    return {
      revision: toSafeInteger(each.revision),
      count,
      prefix: count > 1 ? formatStart(each.prefix, listed.length) : formatKey(each.prefix),
    }
  })
}

/** No single revision has the last value of every deleted key, so each deletion is a source. */
async function listSources(
  { prefix, revision, until }: RequestOf<'restore'>,
  caller: Caller,
): Promise<Source[]> {
  if (until === undefined) return revision < 1 ? [] : [{ prefix, revision }]
  const all = await listDeletions({ prefix }, MAX_DELETIONS, caller)
  // A compaction since the preview would have removed deletions from that list, so this read must fail.
  const probe = { ...caller.options, revision, countOnly: true }
  await caller.etcd.range({ prefix: parseKey(prefix) }, probe)
  const newer = all.filter((each) => each.revision > revision)
  if (newer.length === MAX_DELETIONS)
    throw new ConsoleError(
      'conflict',
      'Too many keys were deleted in the meantime. Choose a longer prefix.',
    )
  return newer
    .filter((each) => each.revision <= until)
    .map((each) => ({ ...each, revision: each.revision - 1 }))
}

/** Yields batches of the source's keys that no longer exist. */
async function* readDeleted(
  { prefix, revision, count }: Source,
  keysOnly: boolean,
  caller: Caller,
): AsyncGenerator<Pair[]> {
  const { etcd, options } = caller
  // Large pages are cheap only if they need neither values nor a request for each key.
  const pageSize = keysOnly && count === undefined ? undefined : RESTORE_BATCH
  const isLastValue = async ({ key }: Pair): Promise<boolean> => {
    const [latest] = await listedVersions({ key: formatKey(key), revision: 0 }, caller)
    return latest?.revision === revision + 1
  }
  for await (const { pairs } of etcd.pages(
    { prefix: parseKey(prefix) },
    { ...options, keysOnly, pageSize, revision },
  )) {
    const [first, last] = [pairs[0], pairs.at(-1)]
    if (first === undefined || last === undefined) break
    const missing = new Map(pairs.map((pair) => [formatKey(pair.key), pair]))
    for await (const page of etcd.pages(
      { from: first.key, to: Buffer.concat([last.key, Uint8Array.of(0)]) },
      { ...options, keysOnly: true },
    ))
      for (const { key } of page.pairs) missing.delete(formatKey(key))
    const deleted = [...missing.values()]
    const isIncluded = count === undefined ? null : await Promise.all(deleted.map(isLastValue))
    yield deleted.filter((_, at) => isIncluded?.[at] ?? true)
  }
}

async function listedVersions(
  { key, revision, isLinearizable = false }: RequestOf<'history'>,
  { etcd, options }: Caller,
): Promise<Version[]> {
  const { versions, compact_revision } = await etcd.raw.call(
    'coracle.Inspection/Versions',
    { key: parseKey(key), revision, limit: PAGE + 1, linearizable: isLinearizable },
    options,
  )
  return versions.map((version) => {
    const own = toSafeInteger(version.revision)
    return {
      revision: own,
      readAt: version.is_deletion ? null : Math.max(own, toSafeInteger(compact_revision)),
    }
  })
}

/** Fallback for etcd: finds each older version by reading at `modRevision - 1`. */
async function scanVersions(
  request: RequestOf<'history'>,
  { etcd, options }: Caller,
): Promise<Version[]> {
  const versions: Version[] = []
  try {
    for (let { revision } = request; versions.length <= PAGE;) {
      const answer = await etcd.range(parseKey(request.key), {
        ...options,
        revision,
        keysOnly: true,
        serializable: !request.isLinearizable,
      })
      const [pair] = answer.pairs
      if (pair === undefined) break
      versions.push({ revision: pair.modRevision, readAt: revision || answer.revision })
      revision = pair.modRevision - 1
    }
  } catch (error) {
    if (!hasMessage(error, /revision has been compacted$/)) throw error
  }
  return versions
}
