/**
 * The backup of a group: the 16 ASCII bytes `coracle group 1\n`, the term and the index of its snapshot
 * (u64 each), the state machine's snapshot, and a CRC-32 of all that.
 */
import { Reader, Writer } from '../codec/bytes.ts'
import { readPosition, writePosition } from '../codec/records.ts'
import { joined } from '../joined.ts'
import {
  measured,
  NOTHING_HELD,
  prepend,
  verified,
  withChecksum,
} from '../node/snapshots/snapshot-stream.ts'
import type { Position } from '../types.ts'

const MAGIC = 'coracle group 1\n'
const HEADER_BYTES = MAGIC.length + 16

export function encodeBackup(
  position: Position,
  chunks: AsyncIterable<Uint8Array>,
): AsyncIterable<Uint8Array> {
  const header = new Writer()
  header.raw(new TextEncoder().encode(MAGIC))
  writePosition(header, position)
  return withChecksum(prepend(header.finish(), chunks[Symbol.asyncIterator]()), { ...NOTHING_HELD })
}

/** Passes the snapshot to `use`. Reading its chunks throws a RangeError if the backup is corrupt. */
export async function decodeBackup(
  backup: AsyncIterable<Uint8Array>,
  use: (position: Position, chunks: AsyncIterable<Uint8Array>) => Promise<void>,
): Promise<void> {
  const corrupt = (): Error =>
    new RangeError('the backup is corrupt or incomplete; nothing was restored')
  const source = verified(measured(backup, { bytes: 0 }), { ...NOTHING_HELD }, corrupt)
  let start: Uint8Array = new Uint8Array()
  while (start.length < HEADER_BYTES) {
    const next = await source.next()
    if (next.done === true) throw corrupt()
    start = joined([start, next.value])
  }
  const header = new Reader(start)
  if (new TextDecoder().decode(header.raw(MAGIC.length)) !== MAGIC)
    throw new RangeError(
      'this is not the backup of a group, or is from a later release; nothing was restored',
    )
  await use(readPosition(header), prepend(start.subarray(HEADER_BYTES), source))
}
