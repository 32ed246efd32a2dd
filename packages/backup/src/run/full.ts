/** Takes snapshots and uploads them as full backups. */
import type { Header } from '../archive/archive.ts'
import type { ArchiveFile, FileMetadata } from '../archive/names.ts'
import { type Snapshot, spoolSnapshot } from '../archive/snapshot.ts'
import { fetchRevision } from '../follow/source.ts'
import type { AgentContext } from './options.ts'

export interface TakenSnapshot extends Snapshot {
  /**
   * When the first snapshot chunk arrived. Every write in the snapshot was committed before this
   * time.
   */
  readonly time: number
  /** Every write committed before this time is in the snapshot. */
  readonly savedUntil: number
}

/**
 * Downloads a snapshot to a temporary file. Streaming directly to a slow archive would keep the
 * snapshot open on the server for longer.
 */
export async function takeSnapshot(
  context: AgentContext,
  signal: AbortSignal,
): Promise<TakenSnapshot> {
  const { client, archive, scratch, now } = context
  const savedUntil = now()
  // A lagging member can return a stale snapshot. Read the cluster's current revision first, so
  // that the snapshot can be checked against it.
  const minRevision = await fetchRevision(context, signal)
  let time = 0
  async function* receive(): AsyncGenerator<Uint8Array> {
    // Disable the timeout. The first chunk can take a long time, because the server must first
    // compute the snapshot size.
    for await (const chunk of client.snapshot({ signal, timeoutMs: Infinity })) {
      time ||= now()
      yield chunk
    }
  }
  const snapshot = await spoolSnapshot(receive(), scratch, archive.platform)
  if (snapshot.contents.revision >= minRevision) return { ...snapshot, time, savedUntil }
  await snapshot[Symbol.asyncDispose]()
  throw new Error(`the snapshot comes from a member that lacks revision ${minRevision}`)
}

export function toFullMetadata(timeline: string, { time, contents }: TakenSnapshot): FileMetadata {
  return { timeline, kind: 'full', after: contents.revision, revision: contents.revision, time }
}

export async function writeFull(
  { archive, log }: AgentContext,
  snapshot: TakenSnapshot,
  { timeline, header }: { readonly timeline: string; readonly header: Header },
  signal: AbortSignal,
): Promise<ArchiveFile> {
  const { revision } = snapshot.contents
  const file = await archive.write(
    toFullMetadata(timeline, snapshot),
    { header: { ...header, savedUntil: snapshot.savedUntil }, body: snapshot.read() },
    signal,
  )
  log({
    level: 'info',
    type: 'backup-full',
    message: `saved a full backup of revision ${revision}`,
    fields: { name: file.name, revision, bytes: file.bytes },
  })
  if (header.previous === null) {
    const { parent } = header.origin
    const after = parent && `, after revision ${parent.revision} of ${parent.timeline}`
    const message = `started timeline ${timeline}${after ?? ''}`
    log({ level: 'info', type: 'backup-timeline', message, fields: { timeline } })
  }
  return file
}
