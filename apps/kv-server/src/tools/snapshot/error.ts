/** A snapshot is unreadable or corrupt, or cannot be restored. */
export class SnapshotError extends Error {
  override readonly name = 'SnapshotError'
}
