/**
 * A migration freezes its source with a CORRUPT alarm. The member id of an alarm may be any number, so it
 * tells such an alarm from real corruption, and who raised it.
 */

/**
 * The origin of an alarm that stops the writes at the source of a migration.
 *
 * @internal
 */
export interface Freeze {
  /** The lower 32 bits of the target's cluster id. */
  readonly target: number
  /** Tells attempts to switch apart, from 1 to 65535. 0 if the target cannot hold leases. */
  readonly attempt: number
}

const MARK = 0xc0acn

/**
 * The member id for the alarm.
 *
 * @internal
 */
export function freezeId({ target, attempt }: Freeze): bigint {
  return (MARK << 48n) | (BigInt(target) << 16n) | BigInt(attempt)
}

/**
 * Null if no migration has raised the alarm with this unsigned member id.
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
