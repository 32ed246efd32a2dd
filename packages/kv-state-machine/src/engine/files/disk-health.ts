/** What a store on disk tells about failures of that disk. */

/**
 * `read`, `write` (which includes fsync) and `remove` are errors of the system. `corruption`: a file
 * does not have the bytes that were written. `defect`: work in the background has hit a bug.
 */
export type DiskFaultKind = 'read' | 'write' | 'remove' | 'corruption' | 'defect'

/** One failure, whether a request or work in the background has met it. */
export interface DiskFault {
  readonly kind: DiskFaultKind
  /** The name of the file; null if it is not known. */
  readonly file: string | null
  readonly error: Error
  /**
   * The member should stop: after a failed write, a defect, or corruption of anything but a compacted
   * record. Other faults fail only the work that has met them.
   */
  readonly isFatal: boolean
}

export interface DiskHealth {
  /** The number of faults since the store was created. */
  readonly faults: Readonly<Record<DiskFaultKind, number>>
  /**
   * Repeats the reads and removals that have failed. Resolves with a fault that is fatal or persists,
   * or with null.
   */
  check(): Promise<DiskFault | null>
  /** Counts a fault and passes it to `onFault`. For other files of the member, such as Raft's log. */
  report(fault: DiskFault): void
}
