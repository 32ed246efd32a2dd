import { checkBytes } from '../arguments/checks.ts'
import { builtinModule } from '../platform/builtin.ts'

const REVERSED_POLYNOMIAL = 0xed_b8_83_20

/** Browsers have no zlib. */
const compute = builtinModule?.('node:zlib').crc32 ?? computeByTable

/**
 * Computes the CRC-32 used by Ethernet, gzip and zlib. Also works in browsers.
 *
 * To checksum incrementally, pass the previous result: `crc32(b, crc32(a))`.
 */
export function crc32(bytes: Uint8Array, continued: number = 0): number {
  checkBytes('bytes', bytes)
  // Node 20's zlib returns 0 for an empty buffer, which would restart the checksum.
  return bytes.length === 0 ? continued : compute(bytes, continued)
}

function computeByTable(bytes: Uint8Array, continued: number): number {
  let crc = ~continued
  for (const byte of bytes) crc = (TABLE[(crc ^ byte) & 0xff] as number) ^ (crc >>> 8)
  return ~crc >>> 0
}

const TABLE: Int32Array = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte
  for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ REVERSED_POLYNOMIAL : crc >>> 1
  return crc
})
