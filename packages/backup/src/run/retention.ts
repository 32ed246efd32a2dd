/** Deletes files that are no longer needed for any restore point in the retention period. */
import type { Archive } from '../archive/archive.ts'
import { readHeartbeat } from '../archive/heartbeat.ts'
import type { ArchiveFile } from '../archive/names.ts'
import { isCold, isOfFile } from '../base/error.ts'
import { inBatches, inParallel } from '../base/tasks.ts'
import type { AgentContext } from './options.ts'

const HOUR_MS = 3_600_000
const UNITS = { day: 24 * HOUR_MS, hour: HOUR_MS, minute: 60_000, second: 1_000, millisecond: 1 }

/** Logs the retention with its unit spelt out, because `6m` is easily mistaken for six months. */
export function logRetention({ keepMs, log }: AgentContext): void {
  const [unit, ms] = Object.entries(UNITS).find(([, each]) => keepMs % each === 0) ?? []
  const period = ms ? `for ${keepMs / ms} ${unit}${keepMs === ms ? '' : 's'}` : 'indefinitely'
  const isShort = keepMs <= HOUR_MS
  const advice = isShort ? '; older states are deleted, so check the unit of the retention' : ''
  const message = `backups are kept ${period}${advice}`
  log({ level: isShort ? 'warn' : 'info', type: 'backup-retention', message })
}

/**
 * Deletes expired files. Each timeline uses its stored retention period or this agent's, whichever
 * is longer. Timelines with no stored period are skipped.
 *
 * Age is measured from the previous full backup rather than from now. This protects against forward
 * clock jumps, and keeps the files that a running restore needs.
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
    // Stop at the first file newer than the cutoff, because all following files were written after
    // it. Timestamps in the future are clock errors and do not count.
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
 * Finds the newest full backup that is intact. If a newer backup is corrupt, a restore still needs
 * the older files.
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
      // Assume that files in cold storage are intact, or they would never expire.
      if (isCold(error)) return file
      if (!isOfFile(error)) throw error
    }
  }
  return fulls.at(-1)
}
