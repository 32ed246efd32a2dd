/** Reads archive files. Each file is fully verified before any of its contents are used. */
import { toSafeInteger } from '@coracle/etcd-protocol'
import type { Event } from '@coracle/etcd-protocol/wire'
import type { Archive, Header, ReadOptions } from '../archive/archive.ts'
import type { ArchiveFile } from '../archive/names.ts'
import { type ChangeRecord, decodeRecords } from '../archive/records.ts'
import { type Snapshot, spoolSnapshot } from '../archive/snapshot.ts'
import { BackupError, damaged, describe, isFileError } from '../base/error.ts'
import type { SourceOptions } from './target.ts'

/**
 * How long after its `savedUntil` time a healthy agent may add records to a file. A flush makes two
 * requests in that period, each with a timeout of 500 ms.
 */
const FLUSH_TOLERANCE_MS = 1_000

/** An archive that is open for a restore. */
export interface Reader {
  readonly archive: Archive
  readonly scratch: string
  /** Also aborts when the reader closes. */
  readonly signal: AbortSignal
  /** The caller's signal, for work that continues after the reader has closed. */
  readonly callerSignal?: AbortSignal | undefined
  readonly progress: NonNullable<SourceOptions['progress']>
}

export interface Full extends Snapshot {
  readonly file: ArchiveFile
  readonly header: Header
}

export interface Changes {
  readonly header: Header
  readonly body: Buffer
}

/**
 * A `catch` handler that returns the error if a file is missing, corrupt or cannot be decrypted.
 * All other errors are rethrown.
 */
export function catchFileError(error: unknown): BackupError {
  if (isFileError(error)) return error
  throw error
}

export async function readFull(reader: Reader, file: ArchiveFile): Promise<Full> {
  const { archive, scratch, signal, progress } = reader
  const count = progress('reading the full backup', file.bytes)
  await using open = await archive.open(file.name, { signal, count })
  const snapshot = await spoolSnapshot(open.body, scratch, archive.platform).catch(
    (error: unknown) => {
      // System errors, such as a full disk, do not indicate corruption.
      if (signal.aborted || error instanceof BackupError || 'syscall' in Object(error)) throw error
      throw damaged(file.name, `is corrupt: ${describe(error)}`, error)
    },
  )
  if (snapshot.contents.revision === file.revision)
    return { ...snapshot, file, header: open.header }
  await snapshot[Symbol.asyncDispose]()
  throw damaged(file.name, `is misnamed: it contains revision ${snapshot.contents.revision}`)
}

export async function readChanges(
  archive: Archive,
  file: ArchiveFile,
  reading: ReadOptions,
): Promise<Changes> {
  await using open = await archive.open(file.name, reading)
  const chunks: Uint8Array[] = []
  for await (const chunk of open.body) chunks.push(chunk)
  return { header: open.header, body: Buffer.concat(chunks) }
}

/**
 * Decodes a change file. Throws `DAMAGED` if its revisions do not match the range in the file name.
 */
export function decodeChanges(
  file: ArchiveFile,
  { header, body }: Changes,
): readonly ChangeRecord[] {
  try {
    const records = [...decodeRecords(body)]
    let last = file.after
    for (const { events } of records)
      for (const [at, event] of events.entries()) {
        const revision = revisionOf(event)
        if (revision !== last + 1 && (revision !== last || at === 0))
          throw new RangeError(`revision ${revision} follows ${last}`)
        last = revision
      }
    if (last !== file.revision) throw new RangeError(`it ends at revision ${last}`)
    return backdateIfLagging(records, header)
  } catch (error) {
    throw damaged(file.name, `is corrupt: ${describe(error)}`, error)
  }
}

/**
 * Moves the `since` times back to the header's `savedUntil` if the file ends within a backlog. An
 * agent detects a backlog only after it has timestamped the first late records.
 */
function backdateIfLagging(
  records: readonly ChangeRecord[],
  { savedUntil }: Header,
): readonly ChangeRecord[] {
  const last = records.at(-1)
  if (savedUntil === undefined || last === undefined) return records
  if (last.since >= last.time && last.time <= savedUntil + FLUSH_TOLERANCE_MS) return records
  return records.map((record) => ({ ...record, since: Math.min(record.since, savedUntil) }))
}

export function revisionOf({ kv }: Event): number {
  return toSafeInteger(kv?.mod_revision)
}
