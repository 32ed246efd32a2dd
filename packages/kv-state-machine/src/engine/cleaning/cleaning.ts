/** Decides which files are cleaned: their live records are written again, and they are removed. */
import { filtered, forEach, type Task } from '../../tasks/task.ts'
import type { LogView } from '../log/change-log.ts'
import type { Segment } from '../log/segment.ts'
import { countRecordBytes } from '../files/state-directory.ts'
import type { StoredFile } from '../files/stored-file.ts'

interface Usage {
  readonly file: StoredFile
  readonly bytes: number
  liveBytes: number
}

/**
 * The segments to rewrite so that at most `maxDeadShare` of the bytes in files are dead. The files
 * with the lowest share of live bytes come first: they free the most for what is written.
 */
export function* segmentsToClean(log: LogView, maxDeadShare: number): Task<Segment[]> {
  // Space returns only when a whole file is removed, so files are chosen and not segments.
  const byFile = new Map<StoredFile, Usage>()
  yield* forEach(log.segments, (segment) => {
    const file = segment.records.findExtent()?.file
    if (file === undefined) return
    // The size comes from the file, because it may hold segments that the log has dropped.
    const usage = byFile.get(file) ?? { file, bytes: countRecordBytes(file), liveBytes: 0 }
    byFile.set(file, usage)
    usage.liveBytes += segment.liveBytes
  })
  const files = [...byFile.values()].sort((a, b) => a.liveBytes / a.bytes - b.liveBytes / b.bytes)
  const liveBytes = files.reduce((sum, file) => sum + file.liveBytes, 0)
  let deadBytes = files.reduce((sum, file) => sum + file.bytes, 0) - liveBytes
  const chosen = new Set<StoredFile | undefined>()
  for (const usage of files) {
    if (deadBytes <= maxDeadShare * (liveBytes + deadBytes)) break
    chosen.add(usage.file)
    deadBytes -= usage.bytes - usage.liveBytes
  }
  // In the order of the log: neighbours are merged if they are rewritten one after another.
  return yield* filtered(log.segments, ({ records }) => chosen.has(records.findExtent()?.file))
}
