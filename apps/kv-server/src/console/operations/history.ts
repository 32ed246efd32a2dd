/** Operations for browsing key history and restoring deleted keys. */
import type { History, RequestOf, Version } from '@coracle/console/api'
import type { Pair } from '@coracle/etcd-client'
import { toSafeInteger } from '@coracle/etcd-protocol'
import { compacted } from '@coracle/etcd-protocol/errors'
import { formatCount } from '../../base/text/units.ts'
import { ConsoleError, toFailure, nullIfUnsupported } from './failure.ts'
import { parseKey, formatKey } from './key-text.ts'
import { type Caller, type Handlers, PREVIEW_KEYS, SCAN_TIMEOUT_MS } from './operation.ts'

const PAGE = 30
/** The number of keys restored concurrently. */
const RESTORE_BATCH = 64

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
    async deletions({ prefix }, { etcd, options }) {
      const { deletions } = await etcd.raw.call(
        'coracle.Inspection/Deletions',
        { prefix: parseKey(prefix), limit: PAGE },
        { ...options, timeoutMs: SCAN_TIMEOUT_MS },
      )
      return deletions.map((each) => ({
        revision: toSafeInteger(each.revision),
        count: toSafeInteger(each.keys),
        prefix: formatKey(each.prefix),
      }))
    },
    async previewRestore({ prefix: text, revision }, { etcd, options }) {
      const preview = { count: 0, keys: [] as string[] }
      if (revision < 1) return preview
      const keysOnly = { ...options, keysOnly: true }
      for await (const { pairs } of etcd.pages(
        { prefix: parseKey(text) },
        { ...keysOnly, revision },
      )) {
        const [first, last] = [pairs[0], pairs.at(-1)]
        if (first === undefined || last === undefined) break
        const missing = new Set(pairs.map(({ key }) => formatKey(key)))
        for await (const page of etcd.pages(
          { from: first.key, to: Buffer.concat([last.key, Uint8Array.of(0)]) },
          keysOnly,
        ))
          for (const { key } of page.pairs) missing.delete(formatKey(key))
        preview.count += missing.size
        preview.keys = [...preview.keys, ...missing].slice(0, PREVIEW_KEYS)
      }
      return preview
    },
    /**
     * Restores deleted keys. Each key gets its own transaction, because the cluster's transaction
     * size limit is unknown.
     */
    async restore({ prefix, revision }, { etcd, options }) {
      let restored = 0
      const create = async ({ key, value }: Pair): Promise<void> => {
        const { succeeded } = await etcd.txn(
          { compare: [{ key, version: 0 }], success: [{ put: key, value }] },
          options,
        )
        restored += Number(succeeded)
      }
      try {
        for await (const { pairs } of etcd.pages(
          { prefix: parseKey(prefix) },
          { ...options, revision, pageSize: RESTORE_BATCH },
        ))
          for (const result of await Promise.allSettled(pairs.map(create)))
            if (result.status === 'rejected') throw result.reason
        return null
      } catch (error) {
        const { reason, message } = toFailure(error)
        throw new ConsoleError(
          reason,
          `${message}. ${formatCount(restored)} keys were restored; retry to restore the rest.`,
        )
      }
    },
  }

async function listedVersions(
  { key, revision }: RequestOf<'history'>,
  { etcd, options }: Caller,
): Promise<Version[]> {
  const { versions, compact_revision } = await etcd.raw.call(
    'coracle.Inspection/Versions',
    { key: parseKey(key), revision, limit: PAGE + 1 },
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
        serializable: true,
      })
      const [pair] = answer.pairs
      if (pair === undefined) break
      versions.push({ revision: pair.modRevision, readAt: revision || answer.revision })
      revision = pair.modRevision - 1
    }
  } catch (error) {
    if (toFailure(error).message !== compacted.message) throw error
  }
  return versions
}
