/**
 * Common layout of state files. Each file starts with a header. Data loaded at startup is stored in
 * blocks, each consisting of a length, a CRC-32 and the payload.
 */
import { crc32 } from '@coracle/raft-core/codec'
import { Reader, Writer } from '@coracle/raft-core/internal'
import type { StoredFile } from './stored-file.ts'

/**
 * The magic bytes `CKVD`, the format version, and the version's bitwise complement. The complement
 * lets readers distinguish a newer version from a corrupt version byte.
 */
export const FILE_HEADER: Uint8Array = Uint8Array.of(0x43, 0x4b, 0x56, 0x44, 1, 0xfe)

const BLOCK_HEADER_BYTES = 8

export function block(content: Uint8Array): Uint8Array {
  const writer = new Writer(BLOCK_HEADER_BYTES + content.byteLength)
  writer.u32(content.byteLength)
  writer.u32(crc32(content))
  writer.raw(content)
  return writer.finish()
}

/** Reads the block at `offset` and returns its payload and end offset. */
export async function readBlock(
  file: StoredFile,
  offset: number,
): Promise<{ readonly content: Reader; readonly end: number }> {
  const header = new Reader(await readExactly(file, offset, BLOCK_HEADER_BYTES))
  const length = header.u32()
  const start = offset + BLOCK_HEADER_BYTES
  const content = await readExactly(file, start, length)
  // Treat an empty block as corruption. Empty blocks are never written, but a run of zero bytes
  // would parse as one with a valid checksum.
  if (length === 0 || crc32(content) !== header.u32()) throw file.corruptedAt(start)
  return { content: new Reader(content), end: start + length }
}

/** Validates the file header. Throws if the header is corrupt or has a newer format version. */
export async function checkHeader(file: StoredFile): Promise<void> {
  const found = await readExactly(file, 0, FILE_HEADER.byteLength)
  if (FILE_HEADER.every((byte, at) => found[at] === byte)) return
  const [version = 0, complement = 0] = found.subarray(-2)
  throw version > 1 && version + complement === 0xff ? file.newerFormat() : file.corruptedAt(0)
}

async function readExactly(file: StoredFile, offset: number, length: number): Promise<Uint8Array> {
  const bytes = await file.read(offset, length)
  if (bytes.byteLength === length) return bytes
  throw file.corruptedAt(offset + bytes.byteLength)
}
