import { builtinModule } from '../builtin.ts'
import { checkBytes } from '../checks.ts'

const REVERSED_POLYNOMIAL = 0xed_b8_83_20

type Crc32 = (bytes: Uint8Array, continued: number) => number

/** The native zlib implementation, if available. It is tens of times faster on large inputs. */
const native = (builtinModule('node:zlib') as { readonly crc32?: Crc32 } | undefined)?.crc32
/**
 * Inputs smaller than this are checksummed in JavaScript, which is faster than calling into zlib.
 */
const MIN_NATIVE_BYTES = 32

/**
 * Computes the CRC-32 used by Ethernet, gzip and zlib. Also works in browsers.
 *
 * To checksum incrementally, pass the previous result: `crc32(b, crc32(a))`.
 */
export function crc32(bytes: Uint8Array, continued: number = 0): number {
  checkBytes('bytes', bytes)
  if (native !== undefined && bytes.length >= MIN_NATIVE_BYTES) return native(bytes, continued)
  let crc = ~continued
  for (const byte of bytes) crc = (TABLE[(crc ^ byte) & 0xff] as number) ^ (crc >>> 8)
  return ~crc >>> 0
}

const TABLE: Int32Array = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte
  for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ REVERSED_POLYNOMIAL : crc >>> 1
  return crc
})
