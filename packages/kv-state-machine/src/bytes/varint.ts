/** Protobuf varints: seven bits per byte, least significant group first. */

/** Writes a non-negative safe integer and returns the end offset. */
export function writeVarint(target: Uint8Array, start: number, value: number): number {
  let at = start
  let rest = value
  // Use division until the value is small enough for the faster 32-bit operators.
  for (; rest > 0x7f_ff_ff_ff; rest = Math.floor(rest / 128)) target[at++] = (rest % 128) | 0x80
  for (; rest > 0x7f; rest >>>= 7) target[at++] = rest | 0x80
  target[at++] = rest
  return at
}

/** Returns the encoded size of `value` in bytes. */
export function varintBytes(value: number): number {
  let bytes = 1
  for (let limit = 0x80; value >= limit; limit *= 0x80) bytes += 1
  return bytes
}

/** Returns the offset just past the varint at `start`. */
export function skipVarint(bytes: Uint8Array, start: number): number {
  let at = start
  while ((bytes[at] as number) >= 0x80) at += 1
  return at + 1
}

const bits = new DataView(new ArrayBuffer(8))

/** Writes a signed 64-bit integer in two's complement and returns the end offset. */
export function writeVarint64(target: Uint8Array, start: number, value: bigint): number {
  bits.setBigInt64(0, value)
  let high = bits.getUint32(0)
  let low = bits.getUint32(4)
  let at = start
  for (; high > 0 || low > 0x7f; high >>>= 7) {
    target[at++] = low | 0x80
    low = ((low >>> 7) | (high << 25)) >>> 0
  }
  target[at++] = low
  return at
}

/** Reads consecutive varints from a buffer. */
export class VarintReader {
  bytes: Uint8Array = new Uint8Array(0)
  /** The position of the next varint. */
  at: number = 0

  next(): number {
    const { bytes } = this
    let byte = bytes[this.at++] as number
    if (byte < 0x80) return byte
    let value = byte & 0x7f
    for (let shift = 7; shift < 28; shift += 7) {
      byte = bytes[this.at++] as number
      value |= (byte & 0x7f) << shift
      if (byte < 0x80) return value
    }
    for (let factor = 2 ** 28; ; factor *= 128) {
      byte = bytes[this.at++] as number
      value += (byte & 0x7f) * factor
      if (!(byte >= 0x80)) return value
    }
  }

  next64(): bigint {
    const { bytes } = this
    let low = 0
    let high = 0
    for (let shift = 0; ; shift += 7) {
      const byte = bytes[this.at++] as number
      const seven = byte & 0x7f
      if (shift < 32) low |= seven << shift
      if (shift > 28) high |= seven << (shift - 32)
      else if (shift === 28) high |= seven >>> 4
      if (!(byte >= 0x80)) break
    }
    bits.setInt32(0, high)
    bits.setInt32(4, low)
    return bits.getBigInt64(0)
  }
}
