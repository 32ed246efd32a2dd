import type { HeldSnapshot } from '../contracts/transport.ts'
import type { Reader, Writer } from './bytes.ts'

/** Writes what the receiver of a snapshot has, as the last field of a frame. */
export function writeHeldSnapshot(writer: Writer, { bytes, checksum, base }: HeldSnapshot): void {
  writer.u64(bytes)
  writer.u32(checksum)
  if (base !== undefined) writer.bytes(base)
}

/** Reads what {@link writeHeldSnapshot} wrote. Throws a CodecError. */
export function readHeldSnapshot(reader: Reader): HeldSnapshot {
  const held = { bytes: reader.u64(), checksum: reader.u32() }
  return reader.remaining === 0 ? held : { ...held, base: reader.bytes() }
}
