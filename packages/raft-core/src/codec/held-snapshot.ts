import type { HeldSnapshot } from '../contracts/transport.ts'
import type { Reader, Writer } from './bytes.ts'

/**
 * Encodes the resume state of a snapshot transfer. This must be the last item in the buffer,
 * because the decoder reads any remaining bytes as the optional `base` field.
 */
export function writeHeldSnapshot(writer: Writer, { bytes, checksum, base }: HeldSnapshot): void {
  writer.u64(bytes)
  writer.u32(checksum)
  if (base !== undefined) writer.bytes(base)
}

/**
 * Reads the resume state written by {@link writeHeldSnapshot}. Throws a CodecError on invalid
 * input.
 */
export function readHeldSnapshot(reader: Reader): HeldSnapshot {
  const held = { bytes: reader.u64(), checksum: reader.u32() }
  return reader.remaining === 0 ? held : { ...held, base: reader.bytes() }
}
