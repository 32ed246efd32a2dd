/**
 * Converts between 64-bit integers of the protocol and JavaScript numbers.
 *
 * The codec decodes 64-bit fields into two halves, which is exact and fast, and encodes both numbers
 * and halves. Revisions and counts become safe integers; ids, which use all bits, become bigints.
 */

/** A 64-bit integer of the codec. */
export type Int64 = number | Halves

export interface Halves {
  readonly low: number
  readonly high: number
}

/** An absent field is zero. */
type Field = Int64 | null | undefined

/**
 * Clamps to the range of safe integers. Real revisions, versions and counts are far below the limit,
 * so comparisons stay correct.
 */
export function toSafeInteger(value: Field): number {
  if (typeof value === 'number') return value
  if (value === null || value === undefined) return 0
  const number = value.high * 0x1_0000_0000 + (value.low >>> 0)
  if (number > Number.MAX_SAFE_INTEGER) return Number.MAX_SAFE_INTEGER
  return number < Number.MIN_SAFE_INTEGER ? Number.MIN_SAFE_INTEGER : number
}

/** All 64 bits, signed. */
export function toBigInt(value: Field): bigint {
  if (typeof value === 'number') return BigInt(value)
  if (value === null || value === undefined) return 0n
  if (value.low === 0 && value.high === 0) return 0n
  return (BigInt(value.high | 0) << 32n) | BigInt(value.low >>> 0)
}

/** All 64 bits, unsigned. */
export function toUnsigned(value: Field): bigint {
  return BigInt.asUintN(64, toBigInt(value))
}

/** Converts a signed or unsigned 64-bit integer for the codec. */
export function fromBigInt(value: bigint): Int64 {
  if (value === 0n) return 0
  return { low: Number(BigInt.asIntN(32, value)), high: Number(BigInt.asIntN(32, value >> 32n)) }
}
