import { checkOptionNames } from '../../arguments/checks.ts'
import type { Storage, Stored } from '../../contracts/storage.ts'
import { assert, RaftError } from '../../errors.ts'
import { checkStorage, checkWaiting } from '../arguments.ts'
import type { Waiting } from '../requests.ts'
import { untilAborted } from '../snapshots/snapshot-stream.ts'
import { INCOMPLETE_COPY } from '../../protocol/state/stored-commit-index.ts'
import { checkComplete } from '../startup/owner.ts'

const BATCH_BYTES = 4 << 20
/**
 * Maximum number of entries to copy at a time. The byte limit counts only payloads, so without this
 * limit a batch could contain millions of tiny entries.
 */
const BATCH_ENTRIES = 4_096

/**
 * Copies a stopped node's data to an empty storage, which may be a different implementation. The
 * copy includes the node and cluster ids, term, vote, snapshot and log. Memory use is bounded, and
 * the source is not modified. The files of a durable state machine are not copied; keep using the
 * existing files. The copy of a rejected storage is rejected too, and the same `clearRejection` starts it.
 *
 * Afterwards, close the source and the target, then reopen the target to start the node. Once the
 * node has run on the target, never use the source again, because the node could vote twice in a
 * term.
 *
 * Rejects without writing anything in these cases:
 *
 * - With `WRONG_STORAGE` if the source is empty, the target is not empty, the target cannot store
 *   the node and cluster ids, or either storage is an incomplete copy.
 * - With the storage's own error if loading fails, for example because the storage is in use.
 *
 * If the copy is interrupted by an error, abort or crash, delete the target and copy again. The
 * target stays marked as incomplete, so `startNode`, `recoverCluster` and `copyStorage` reject it.
 *
 * @example
 * const location = 'data/raft'
 * await using from = levelStorage({ location, createIfMissing: false })
 * await using to = fileStorage({ location: 'data/file' })
 * await copyStorage(from, to)
 */
export async function copyStorage(
  from: Storage,
  to: Storage,
  options: Waiting = {},
): Promise<void> {
  checkStorage(from)
  checkStorage(to)
  checkWaiting(options)
  checkOptionNames('copyStorage', options, ['signal'])
  if (from === to) throw new TypeError('the source and the target must be different storages')
  const signal = options.signal ?? new AbortController().signal
  signal.throwIfAborted()
  const source = await from.load()
  checkComplete(source, 'the source')
  if (isEmpty(source)) reject('the source is empty; check its location and the argument order')
  checkTarget(await to.load(), source)

  const { hardState, compacted, owner } = source
  try {
    await to.append({
      reset: compacted.index === 0 ? null : compacted,
      entries: [],
      hardState: { ...hardState, commitIndex: INCOMPLETE_COPY },
      ...(owner ? { owner } : {}),
    })
    if (source.snapshot !== null) await copySnapshot(from, to, signal)
    await copyLog(from, to, source, signal)
    await to.append({ reset: null, entries: [], hardState })
  } catch (cause) {
    throw new Error(
      `the copy failed (${String(cause)}). The source is unchanged: delete the target, and copy again`,
      { cause },
    )
  }
}

function checkTarget(target: Stored, source: Stored): void {
  checkComplete(target, 'the target')
  if (!isEmpty(target)) reject('the target is not empty; copy to a new location')
  if (source.owner && target.owner === undefined)
    reject('the target would lose the node and cluster ids; use a storage that supports `owner`')
}

function isEmpty({ hardState, lastIndex, snapshot, owner }: Stored): boolean {
  return hardState.term === 0 && lastIndex === 0 && snapshot === null && !owner
}

function reject(reason: string): never {
  throw new RaftError('WRONG_STORAGE', `nothing was copied: ${reason}`)
}

async function copySnapshot(from: Storage, to: Storage, signal: AbortSignal): Promise<void> {
  const snapshot = await from.readSnapshot()
  assert(snapshot !== null, 'the snapshot returned by load is readable')
  const reader = snapshot.chunks[Symbol.asyncIterator]()
  const chunks = { [Symbol.asyncIterator]: () => reader }
  try {
    await to.writeSnapshot(snapshot.meta, untilAborted(chunks, signal))
  } finally {
    // Close the reader explicitly, in case the write failed before reading any chunk.
    await reader.return?.()
  }
}

async function copyLog(
  from: Storage,
  to: Storage,
  { compacted, lastIndex }: Stored,
  signal: AbortSignal,
): Promise<void> {
  for (let next = compacted.index + 1; next <= lastIndex;) {
    signal.throwIfAborted()
    const end = Math.min(next + BATCH_ENTRIES, lastIndex + 1)
    const entries = await from.entries(next, end, { maxBytes: BATCH_BYTES })
    assert(entries[0]?.index === next, 'the storage returns the requested entries')
    await to.append({ reset: null, entries, hardState: null })
    next += entries.length
  }
}
