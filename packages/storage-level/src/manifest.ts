import { writesIn } from './leveldb-log.ts'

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
const PREVIOUS = 9

/**
 * Parses a manifest up to the first invalid record. Reporting manifest corruption is left to
 * LevelDB.
 */
export function readManifest(bytes: Uint8Array): Manifest {
  let oldest = 0
  let previous = 0
  let nextFile = 0
  for (const record of writesIn(bytes))
    for (const [tag, value] of fieldsOf(record)) {
      if (tag === PREVIOUS) previous = value
      if (tag === OLDEST) oldest = value
      if (tag === NEXT_FILE) nextFile = value
    }
  return { oldest, previous, nextFile }
}

/** Yields each field's tag and first varint. */
function* fieldsOf(record: Uint8Array): Generator<readonly [number, number]> {
  let at = 0
  const number = (): number => {
    let value = 0
    for (let unit = 1; at < record.byteLength; unit *= 128) {
      const byte = record[at++] ?? 0
      value += (byte & 127) * unit
      if (byte < 128) break
    }
    return value
  }
  while (at < record.byteLength) {
    const tag = number()
    const kinds = FIELDS[tag]
    // Stop at unknown RocksDB fields, which always come after the file numbers.
    if (kinds === undefined) return
    const numbers: number[] = []
    for (const kind of kinds) {
      numbers.push(number())
      if (kind === 's') at += numbers.at(-1) ?? 0
    }
    yield [tag, numbers[0] ?? 0]
  }
}
