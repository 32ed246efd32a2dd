/**
 * The backup of a node or a group: the 16 ASCII bytes `coracle group 1\n`, the term and the index of its
 * snapshot (u64 each), the state machine's snapshot, and a CRC-32 of all that.
 */
import { checkBytes } from '../../arguments/checks.ts'
import { Reader, Writer } from '../../codec/bytes.ts'
import { joined } from '../../codec/joined.ts'
import { readPosition, writePosition } from '../../codec/records.ts'
import type { Position } from '../../types.ts'
import { NOTHING_HELD, prepend, verified, withChecksum } from '../snapshots/snapshot-stream.ts'
import { findBackupKind, wrongBackupError } from './backup-kind.ts'

const MAGIC = 'coracle group 1\n'
const HEADER_BYTES = MAGIC.length + 16

export async function* encodeBackup(
  position: Position,
  chunks: AsyncIterable<Uint8Array>,
): AsyncIterable<Uint8Array> {
  const header = new Writer()
  header.raw(new TextEncoder().encode(MAGIC))
  writePosition(header, position)
  const content = prepend(header.finish(), chunks[Symbol.asyncIterator]())
  // A reader may modify or transfer its chunks, which must not affect a snapshot in memory.
  yield* copied(withChecksum(content, { ...NOTHING_HELD }))
}

/** Passes the snapshot to `use`. Reading its chunks throws a RangeError if the backup is corrupt. */
export async function decodeBackup(
  backup: AsyncIterable<Uint8Array>,
  use: (position: Position, chunks: AsyncIterable<Uint8Array>) => Promise<void>,
): Promise<void> {
  // The source may reuse its buffer, and a storage may keep the chunks.
  const source = verified(copied(backup), { ...NOTHING_HELD }, corrupt)
  let start: Uint8Array = new Uint8Array()
  while (start.length < HEADER_BYTES) {
    const next = await source.next()
    if (next.done === true) throw corrupt()
    start = joined([start, next.value])
  }
  const kind = findBackupKind(start)
  if (kind !== undefined && kind !== 'node') throw wrongBackupError(kind)
  const header = new Reader(start)
  if (new TextDecoder().decode(header.raw(MAGIC.length)) !== MAGIC)
    throw new RangeError(
      'this is not the backup of a group or a node, is compressed, or is from a later release; nothing was restored',
    )
  await use(positionIn(header), prepend(start.subarray(HEADER_BYTES), source))
}

async function* copied(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    checkBytes('a chunk of a snapshot', chunk)
    yield new Uint8Array(chunk)
  }
}

/** The header is read before the checksum is verified, so its numbers may be out of range. */
function positionIn(header: Reader): Position {
  try {
    return readPosition(header)
  } catch (cause) {
    throw corrupt({ cause })
  }
}

function corrupt(options?: ErrorOptions): RangeError {
  return new RangeError(
    'the backup is corrupt or incomplete; nothing was restored: retry with an intact backup and a new storage',
    options,
  )
}
