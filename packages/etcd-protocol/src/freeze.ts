/**
 * A migration blocks writes on the source cluster by raising a CORRUPT alarm. etcd accepts any
 * number in the alarm's member id field, so the migration stores its own identifier in that field.
 * The identifier distinguishes the alarm from real corruption.
 */

/**
 * Identifies the migration that blocked writes on a source cluster.
 *
 * @internal
 */
export interface Freeze {
  /** The lower 32 bits of the target's cluster id. */
  readonly target: number
  /**
   * The switchover attempt number, from 1 to 65535. The value is 0 if the target cluster does not
   * track migration state.
   */
  readonly attempt: number
}

const MARK = 0xc0acn

/**
 * Encodes a migration's identifier as the member id of a CORRUPT alarm.
 *
 * @internal
 */
export function freezeId({ target, attempt }: Freeze): bigint {
  return (MARK << 48n) | (BigInt(target) << 16n) | BigInt(attempt)
}

/**
 * Decodes an alarm's unsigned member id. Returns null if the alarm was not raised by a migration.
 *
 * @internal
 */
export function freezeOf(memberId: bigint): Freeze | null {
  if (memberId >> 48n !== MARK) return null
  return {
    target: Number(BigInt.asUintN(32, memberId >> 16n)),
    attempt: Number(BigInt.asUintN(16, memberId)),
  }
}
