/** Disk failure reporting for the durable store. */

/**
 * The type of a disk fault. `read`, `write` (including fsync) and `remove` are I/O errors.
 * `corruption` means that stored data failed verification. `defect` indicates a bug in a background
 * task.
 */
export type DiskFaultKind = 'read' | 'write' | 'remove' | 'corruption' | 'defect'

/** A disk failure encountered by a request or a background task. */
export interface DiskFault {
  readonly kind: DiskFaultKind
  /** The affected file's name, or null if unknown. */
  readonly file: string | null
  readonly error: Error
  /**
   * Whether the member should shut down. True for write errors, internal bugs and corruption of
   * data that is still in use. Other errors only fail the affected operation.
   */
  readonly isFatal: boolean
}

export function isFatalCorruption({ kind, isFatal }: DiskFault): boolean {
  return kind === 'corruption' && isFatal
}

export interface DiskHealth {
  /** Whether data that is still in use has failed verification. The member must then be replaced. */
  readonly isCorrupted?: boolean
  /** The number of faults since the store was created. */
  readonly faults: Readonly<Record<DiskFaultKind, number>>
  /**
   * Checks whether the disk has recovered, by retrying the reads and deletions that failed.
   * Resolves with null if the disk is healthy, or with the fault otherwise. Fatal faults are never
   * cleared.
   */
  check(): Promise<DiskFault | null>
  /**
   * Reports a fault that occurred outside the store, for example in the Raft log. The fault is
   * counted and passed to `onFault`.
   */
  report(fault: DiskFault): void
}
