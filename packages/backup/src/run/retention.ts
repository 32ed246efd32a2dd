/** Deletes files that are no longer needed for any restore point in the retention period. */
import type { Archive } from '../archive/archive.ts'
import { readHeartbeat } from '../archive/heartbeat.ts'
import type { ArchiveFile } from '../archive/names.ts'
import { isCold, isFileError } from '../base/error.ts'
import { inBatches, inParallel } from '../base/tasks.ts'
import type { AgentContext } from './options.ts'

const HOUR_MS = 3_600_000
const UNITS = { day: 24 * HOUR_MS, hour: HOUR_MS, minute: 60_000, second: 1_000, millisecond: 1 }

/**
 * Logs the retention period in words, such as "6 minutes". An operator who configured `6m` may have
 * meant six months.
 */
export function logRetention({ keepMs, log }: AgentContext): void {
  const [unit, ms] = Object.entries(UNITS).find(([, each]) => keepMs % each === 0) ?? []
  const period = ms ? `for ${keepMs / ms} ${unit}${keepMs === ms ? '' : 's'}` : 'indefinitely'
  const isShort = keepMs <= HOUR_MS
  const advice = isShort ? '; older states are deleted, so check the unit of the retention' : ''
  const message = `backups are kept ${period}${advice}`
  log({ level: isShort ? 'warn' : 'info', type: 'backup-retention', message })
}

/**
 * Deletes expired files from all timelines.
 *
 * Each timeline stores a retention period in its heartbeat file. If this agent is configured with a
 * longer period, the longer period applies. Timelines without a stored period never expire.
 *
 * The period is counted back from the previous full backup, not from the current time. This
 * prevents a forward clock jump from expiring recent files, and keeps the files that a running
 * restore needs.
 */
export async function removeExpired(
  { archive, keepMs: ownMs, now }: AgentContext,
  previous: ArchiveFile,
  signal: AbortSignal,
): Promise<void> {
  for (const timeline of await archive.listTimelines(signal)) {
    const keepMs = (await readHeartbeat(archive, timeline, signal))?.keepMs ?? null
    if (keepMs === null) continue
    const times = { cutoff: Math.min(previous.time, now()) - Math.max(keepMs, ownMs), now: now() }
    for await (const files of findExpired(archive, timeline, times, signal))
      await inParallel(files, ({ name }) => archive.remove(name, signal))
  }
}

/**
 * Yields batches of expired files. Keeps the last full backup before the cutoff and all later
 * files, so the latest state can always be restored.
 */
export async function* findExpired(
  archive: Pick<Archive, 'listFiles' | 'verify'>,
  timeline: string,
  { cutoff, now }: { readonly cutoff: number; readonly now: number },
  signal: AbortSignal,
): AsyncGenerator<readonly ArchiveFile[]> {
  const fulls: ArchiveFile[] = []
  for await (const file of archive.listFiles(timeline, { signal })) {
    // Files are listed in the order they were written, so stop at the first file newer than the
    // cutoff. Do not stop at a file dated in the future, because its timestamp must be wrong.
    if (file.time > cutoff && file.time <= now) break
    if (file.kind === 'full') fulls.push(file)
  }
  const base = await findBase(
    archive,
    fulls.filter(({ time }) => time <= cutoff),
    signal,
  )
  if (base === undefined) return
  // Delete full backups first, so that a crash cannot leave a full backup without its change files.
  yield fulls.slice(0, fulls.indexOf(base))
  for await (const files of inBatches(archive.listFiles(timeline, { kind: 'changes', signal }))) {
    const expired = files.filter(({ revision }) => revision < base.revision)
    yield expired
    if (expired.length < files.length) return
  }
}

/**
 * Returns the newest of the given full backups that passes verification. Older files can be deleted
 * safely only if this backup is intact.
 */
async function findBase(
  archive: Pick<Archive, 'verify'>,
  fulls: readonly ArchiveFile[],
  signal: AbortSignal,
): Promise<ArchiveFile | undefined> {
  for (const file of fulls.length > 1 ? fulls.toReversed() : []) {
    try {
      await archive.verify(file.name, signal)
      return file
    } catch (error) {
      // A backup in cold storage cannot be verified. Assume that it is intact, because otherwise
      // older files would never be deleted.
      if (isCold(error)) return file
      if (!isFileError(error)) throw error
    }
  }
  return fulls.at(-1)
}
