/** Offline recovery of the intact data in a store and its Raft log. */
import {
  bootstrapMembership,
  type Entry,
  type LogIndex,
  ORIGIN,
  type Position,
  type StateFiles,
  type Stored,
  type StoredSnapshot,
} from '@coracle/raft-core'
import { checkMethods, checkObject, checkOptionNames } from '@coracle/raft-core/checks'
import { MvccStore } from '../engine/mvcc/mvcc-store.ts'
import type { DurableKvStateMachine } from '../machine/durable-state-machine.ts'
import type { KvContents } from '../snapshot/contents.ts'
import { toContents, freezeState } from '../snapshot/frozen-state.ts'
import { encodeSnapshot, readSnapshot, writeSnapshot } from '../snapshot/snapshot-codec.ts'
import { synchronous } from '../tasks/scheduler.ts'
import { comparesLost, withoutLostAdditions, withoutLostValues } from './lost-values.ts'
import { recoveredHistory, type Placeholder, findPlaceholders } from './recovered-history.ts'
import { type Report, type Verification, verifyState } from './verify.ts'
import { contentsByIndex } from './without-checkpoint.ts'

/** The readable portion of a Raft log. */
export interface SalvagedLog {
  /** The snapshot in the Raft storage, if any. */
  readonly snapshot: StoredSnapshot | null
  /** The Raft log's index range, or null if the log is corrupt. */
  readonly stored: Pick<Stored, 'compacted' | 'lastIndex'> | null
  /**
   * Yields the Raft log entries after `position`, in batches. Yields nothing if the log has a gap
   * or conflict at that position.
   */
  entriesAfter(position: Position): AsyncIterable<readonly Entry[]>
}

export interface KvSalvageOptions {
  readonly log: SalvagedLog
  /** A new, empty store used as working space. Dispose it after consuming the result. */
  readonly scratch: DurableKvStateMachine
}

export interface KvSalvage {
  /**
   * The recovered state, or null if nothing could be recovered. Historical revisions that contain
   * corrupt data are marked as compacted.
   */
  readonly contents: KvContents | null
  /**
   * Human-readable descriptions of each corrupt file and its impact. Empty if all files are intact.
   */
  readonly damage: readonly string[]
  /**
   * Sorted list of keys whose current value is unrecoverable. They appear as deleted in `contents`.
   */
  readonly lostKeys: readonly Uint8Array[]
}

/**
 * Recovers the intact data from a `durableKvStateMachine`'s files and replays the Raft log on top
 * of that data. The files are not modified. Rejects with a StorageError if the files use a newer
 * format or `scratch` is not writable.
 */
export async function salvageKvState(
  files: StateFiles,
  options: KvSalvageOptions,
): Promise<KvSalvage> {
  checkMethods('files', files, ['names', 'read'])
  checkObject('options', options)
  checkOptionNames('salvageKvState', options, ['log', 'scratch'])
  const { log, scratch } = options
  checkMethods('log', log, ['entriesAfter'])
  checkMethods('scratch', scratch, ['loadSnapshot', 'writeSnapshot', 'adopt'])
  const damage: string[] = []
  const report: Report = (text) => damage.push(text)
  const verification = await verifyState(files, report)
  await scratch.loadSnapshot(new AbortController())
  const logStart = log.snapshot?.meta.position ?? ORIGIN
  const { index } = verification?.checkpoint.meta.position ?? ORIGIN
  const logHasAll =
    log.stored !== null &&
    log.stored.compacted.index <= logStart.index &&
    log.stored.lastIndex >= index
  if (verification !== null && index >= logStart.index && !(damage.length > 0 && logHasAll))
    return { ...(await fromCheckpoint(verification, options, report)), damage }
  if (log.snapshot !== null && logStart.index > 0) await load(scratch, log.snapshot)
  const end = await replay(logStart, options)
  if (end > 0) return { contents: scratch.contents(), damage, lostKeys: [] }
  return { ...(await fromIndex(files, scratch, report)), damage }
}

/**
 * Recovers keys from the index file when there is no checkpoint. The Raft log is not replayed,
 * because only the checkpoint records where to start.
 */
async function fromIndex(
  files: StateFiles,
  scratch: DurableKvStateMachine,
  report: Report,
): Promise<Omit<KvSalvage, 'damage'>> {
  const contents = await contentsByIndex(files, report)
  if (contents === null) return { contents, lostKeys: [] }
  const meta = { position: ORIGIN, membership: bootstrapMembership([]), membershipIndex: 0 }
  await load(scratch, { meta, chunks: encodeSnapshot(contents) })
  return await withoutLostValues(scratch.contents())
}

async function fromCheckpoint(
  verification: Verification,
  options: KvSalvageOptions,
  report: Report,
): Promise<Omit<KvSalvage, 'damage'>> {
  const { scratch, log } = options
  const { meta } = verification.checkpoint
  const placeholders = await findPlaceholders(verification)
  await load(scratch, { meta, chunks: encodeSalvaged(verification, placeholders) })
  const completeFrom = Math.min(verification.completeFrom, scratch.revision)
  if (log.stored !== null && log.stored.compacted.index > meta.position.index)
    report(`the state is older than the log: writes after revision ${scratch.revision} are lost`)
  const undated = new Set(
    placeholders.flatMap(({ key, revision }) => (revision === null ? [key] : [])),
  )
  let firstAddition: number | undefined
  await replay(meta.position, options, ({ data }) => {
    if (placeholders.length === 0) return data
    if (comparesLost(data, scratch, undated))
      report(
        `a transaction after revision ${scratch.revision} compares a corrupt key, so its outcome may differ from the original`,
      )
    const rewritten = withoutLostAdditions(data, scratch)
    if (rewritten !== null) firstAddition ??= scratch.revision
    return rewritten ?? data
  })
  if (firstAddition !== undefined)
    report(
      `a write after revision ${firstAddition} adds to a corrupt key. Each such sum is assumed to be within its bounds, so the outcome may differ from the original`,
    )
  // Mark the incomplete history as compacted only after replaying the Raft log. If this were done
  // first, replayed transactions that read old revisions would fail.
  const contents = {
    ...scratch.contents(),
    compactRevision: Math.max(scratch.compactRevision, completeFrom),
  }
  const result =
    placeholders.length > 0 ? await withoutLostValues(contents) : { contents, lostKeys: [] }
  const { compactRevision } = result.contents
  if (compactRevision > scratch.compactRevision)
    report(`the history before revision ${compactRevision} has gaps, and counts as compacted`)
  return result
}

async function* encodeSalvaged(
  verification: Verification,
  placeholders: readonly Placeholder[],
): AsyncGenerator<Uint8Array, void, undefined> {
  const empty = new MvccStore({ atOnce: 0, perCommand: 1 })
  const rest = freezeState(await readSnapshot([verification.checkpoint.rest], empty, synchronous))
  const contents = {
    ...toContents(rest, synchronous),
    changes: () => recoveredHistory(verification, placeholders),
  }
  yield* writeSnapshot(
    contents,
    { cluster: rest.cluster, tokens: rest.tokens, renewals: rest.view.leases.renewals },
    synchronous,
  )
}

async function load(
  store: DurableKvStateMachine,
  { meta, chunks }: Pick<StoredSnapshot, 'meta' | 'chunks'>,
): Promise<void> {
  await store.writeSnapshot(meta, chunks)
  await store.adopt(new AbortController())
}

/** Replays the Raft log into the scratch store and returns the last applied index. */
async function replay(
  from: Position,
  { log, scratch }: KvSalvageOptions,
  prepare: (command: Entry) => Uint8Array = ({ data }) => data,
): Promise<LogIndex> {
  let { index } = from
  for await (const entries of log.entriesAfter(from))
    for (const entry of entries) {
      index = entry.index
      if (entry.type !== 'command') continue
      scratch.apply([{ ...entry, data: prepare(entry) }])
    }
  return index
}
