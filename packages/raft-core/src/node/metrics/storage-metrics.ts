import type { Storage } from '../../contracts/storage.ts'
import { type Metric, metricsFrom } from './metric.ts'

export function storageMetrics(storage: Pick<Storage, 'bytesOnDisk'>): readonly Metric[] {
  return metricsFrom('coracle_raft', [
    ['storage_bytes', 'The size of the log and the snapshots on disk.', measure(storage) ?? []],
  ])
}

/** A closed or failing storage must not hide the other metrics, which show its effects. */
function measure(storage: Pick<Storage, 'bytesOnDisk'>): number | undefined {
  try {
    return storage.bytesOnDisk?.()
  } catch {
    return undefined
  }
}
