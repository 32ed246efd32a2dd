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
   * Whether the member should shut down. Write errors, internal bugs and corruption of uncompacted
   * data are fatal. Other faults fail only the affected operation.
   */
  readonly isFatal: boolean
}

export interface DiskHealth {
  /** The number of faults since the store was created. */
  readonly faults: Readonly<Record<DiskFaultKind, number>>
  /**
   * Retries failed reads and deletions. Resolves with any fatal or persistent fault, or null if the
   * disk is healthy.
   */
  check(): Promise<DiskFault | null>
  /**
   * Counts a fault and passes it to `onFault`. Use it for files outside the store, such as the Raft
   * log.
   */
  report(fault: DiskFault): void
}
