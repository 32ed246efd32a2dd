import { emitWarning, type Warn } from '@coracle/raft-core/internal'
import type { DiskFault, DiskFaultKind } from './disk-health.ts'

const ADVICE: Record<DiskFaultKind, string> = {
  read: 'Only that operation failed. Check the disk',
  write: 'Check the disk and its free space, and restart the process',
  remove: 'The file only wastes space. Check the disk',
  corruption: 'The data is no longer in use. Check the disk',
  defect: 'This is a bug: restart the process, and report it',
}

/** Warns once about each kind of disk fault, because a faulty disk fails many operations. */
export class FaultWarnings {
  readonly #reported = new Set<DiskFaultKind>()
  #hasReportedCorruption = false
  #warn: Warn = emitWarning

  /** Sends later warnings to the node. */
  sendTo(warn: Warn = emitWarning): void {
    this.#warn = warn
  }

  fault({ kind, error }: DiskFault): void {
    if (this.#reported.has(kind)) return
    this.#reported.add(kind)
    this.#warn(`the store has a disk fault (${String(error)}). ${ADVICE[kind]}`, 'DISK_FAULT')
  }

  fatalCorruption({ error }: DiskFault): void {
    if (this.#hasReportedCorruption) return
    this.#hasReportedCorruption = true
    this.#warn(
      `the store is corrupt, so some reads and snapshots fail (${String(error)}). Other members are not affected. Replace this member, or restore a backup if it is the only one`,
      'STATE_CORRUPTED',
    )
  }
}
