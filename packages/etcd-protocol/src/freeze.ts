/**
 * During a migration, writes to the source cluster are blocked by raising a CORRUPT alarm. This
 * module distinguishes such alarms from real corruption.
 *
 * etcd does not validate an alarm's member id. The migration therefore sets that field to a special
 * value that identifies the migration.
 */

/** Identifies the migration that blocked writes on a source cluster. */
export interface Freeze {
  /** The lower 32 bits of the destination cluster's id. */
  readonly target: number
  /**
   * The number of the current cutover attempt, from 1 to 65535. The value is 0 if the destination
   * cluster does not store migration state.
   */
  readonly attempt: number
}

const MARK = 0xc0acn

/** Encodes a migration's identifier as the member id of a CORRUPT alarm. */
export function freezeId({ target, attempt }: Freeze): bigint {
  return (MARK << 48n) | (BigInt(target) << 16n) | BigInt(attempt)
}

/**
 * Decodes an alarm's unsigned member id. Returns null if the alarm was not raised by a migration.
 */
export function freezeOf(memberId: bigint): Freeze | null {
  if (memberId >> 48n !== MARK) return null
  return {
    target: Number(BigInt.asUintN(32, memberId >> 16n)),
    attempt: Number(BigInt.asUintN(16, memberId)),
  }
}
