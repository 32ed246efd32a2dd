import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ignoreMissing } from './errors.ts'
import { FieldReader, writesIn } from './leveldb-log.ts'

/** The write-ahead log file numbers recorded in a LevelDB or RocksDB manifest. */
export interface Manifest {
  /**
   * Number of the oldest live log file, or 0 if there is none. Older logs have been flushed to
   * tables.
   */
  readonly oldest: number
  /** Number of the previous log file. Used only by early LevelDB versions. */
  readonly previous: number
  /** The next file number to allocate, as of the last manifest record. */
  readonly nextFile: number
  /** The sequence number of the latest change, as of the last manifest record. */
  readonly lastSequence: number
  /** Whether a log was flushed to a table after the open that created the manifest. */
  readonly hasFlushed: boolean
}

/** Field layouts by tag: `n` is a varint and `s` is a length-prefixed string. */
const FIELDS: Readonly<Record<number, string>> = {
  1: 's',
  2: 'n',
  3: 'n',
  4: 'n',
  5: 'ns',
  6: 'nn',
  7: 'nnnss',
  9: 'n',
  // The database id, which is the only RocksDB-specific field written before the file numbers.
  8193: 's',
}
const OLDEST = 2
const NEXT_FILE = 3
const LAST_SEQUENCE = 4
const PREVIOUS = 9

/**
 * Parses a manifest up to the first invalid record. Reporting manifest corruption is left to
 * LevelDB.
 */
export function readManifest(bytes: Uint8Array): Manifest {
  let oldest = 0
  let previous = 0
  let nextFile = 0
  let lastSequence = 0
  let hasFlushed = false
  for (const record of writesIn(bytes))
    for (const [tag, value] of fieldsOf(record)) {
      if (tag === PREVIOUS) previous = value
      if (tag === OLDEST && oldest > 0 && value !== oldest) hasFlushed = true
      if (tag === OLDEST) oldest = value
      if (tag === NEXT_FILE) nextFile = value
      if (tag === LAST_SEQUENCE) lastSequence = value
    }
  return { oldest, previous, nextFile, lastSequence, hasFlushed }
}

/** Reads the manifest that `CURRENT` names. Resolves with null if that file is missing or invalid. */
export async function readCurrentManifest(
  location: string,
): Promise<(Manifest & { readonly number: number }) | null> {
  const current = await readFile(join(location, 'CURRENT'), 'utf8').catch(ignoreMissing)
  const [name, number] = /^MANIFEST-(\d+)$/.exec(current?.trim() ?? '') ?? []
  if (name === undefined) return null
  return { ...readManifest(await readFile(join(location, name))), number: Number(number) }
}

/** Yields each field's tag and first varint. */
function* fieldsOf(record: Uint8Array): Generator<readonly [number, number]> {
  const fields = new FieldReader(record)
  while (fields.hasMore) {
    const tag = fields.number()
    const kinds = FIELDS[tag]
    // Stop at unknown RocksDB fields, which always come after the file numbers.
    if (kinds === undefined) return
    const numbers: number[] = []
    for (const kind of kinds) numbers.push(kind === 's' ? fields.bytes().length : fields.number())
    yield [tag, numbers[0] ?? 0]
  }
}
