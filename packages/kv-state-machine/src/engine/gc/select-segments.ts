/** Selects files for garbage collection. */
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
 * Selects the segments to rewrite in order to reduce the garbage ratio to `maxGarbageRatio`. Files
 * with the highest proportion of garbage are selected first, to minimize write amplification.
 */
export function* selectGcSegments(log: LogView, maxGarbageRatio: number): Task<Segment[]> {
  // Select by file, because disk space is reclaimed only when an entire file is deleted.
  const byFile = new Map<StoredFile, Usage>()
  yield* forEach(log.segments, (segment) => {
    const file = segment.records.findExtent()?.file
    if (file === undefined) return
    // Use the file's total size instead of adding up its segments. Segments that were removed from
    // the change log still take up space in the file.
    const usage = byFile.get(file) ?? { file, bytes: countRecordBytes(file), liveBytes: 0 }
    byFile.set(file, usage)
    usage.liveBytes += segment.liveBytes
  })
  const files = [...byFile.values()].sort((a, b) => a.liveBytes / a.bytes - b.liveBytes / b.bytes)
  const liveBytes = files.reduce((sum, file) => sum + file.liveBytes, 0)
  let deadBytes = files.reduce((sum, file) => sum + file.bytes, 0) - liveBytes
  const chosen = new Set<StoredFile | undefined>()
  for (const usage of files) {
    if (deadBytes <= maxGarbageRatio * (liveBytes + deadBytes)) break
    chosen.add(usage.file)
    deadBytes -= usage.bytes - usage.liveBytes
  }
  // Return segments in log order so that adjacent segments can be merged.
  return yield* filtered(log.segments, ({ records }) => chosen.has(records.findExtent()?.file))
}
