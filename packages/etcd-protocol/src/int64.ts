/**
 * Converts between protobuf 64-bit integers and JavaScript numbers.
 *
 * The decoder returns a 64-bit field as a pair of 32-bit integers, which is fast and lossless. The
 * encoder accepts such a pair or a number. Revisions and counts are converted to safe integers. Ids
 * need all 64 bits and are converted to bigints.
 */

/** The codec's representation of a 64-bit integer. */
export type Int64 = number | Halves

export interface Halves {
  readonly low: number
  readonly high: number
}

/** A 64-bit integer field. Null and undefined are treated as zero. */
type Field = Int64 | null | undefined

/**
 * Converts to a number, clamped to the safe integer range. Clamping does not affect comparisons,
 * because real revisions, versions and counts are far below the limit.
 */
export function toSafeInteger(value: Field): number {
  if (typeof value === 'number') return value
  if (value === null || value === undefined) return 0
  const number = value.high * 0x1_0000_0000 + (value.low >>> 0)
  if (number > Number.MAX_SAFE_INTEGER) return Number.MAX_SAFE_INTEGER
  return number < Number.MIN_SAFE_INTEGER ? Number.MIN_SAFE_INTEGER : number
}

/** Converts to a signed 64-bit bigint. */
export function toBigInt(value: Field): bigint {
  if (typeof value === 'number') return BigInt(value)
  if (value === null || value === undefined) return 0n
  if (value.low === 0 && value.high === 0) return 0n
  return (BigInt(value.high | 0) << 32n) | BigInt(value.low >>> 0)
}

/** Converts to an unsigned 64-bit bigint. */
export function toUnsigned(value: Field): bigint {
  return BigInt.asUintN(64, toBigInt(value))
}

/**
 * Converts a signed or unsigned bigint to the 64-bit representation that the protobuf encoder
 * accepts.
 */
export function fromBigInt(value: bigint): Int64 {
  if (value === 0n) return 0
  return { low: Number(BigInt.asIntN(32, value)), high: Number(BigInt.asIntN(32, value >> 32n)) }
}
