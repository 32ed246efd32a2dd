import { writesIn } from './leveldb-log.ts'

/** The part of a LevelDB or RocksDB manifest about write-ahead log files, by their numbers. */
export interface Manifest {
  /** The oldest log file in use; the data of older ones is in tables. 0 if there is none yet. */
  readonly oldest: number
  /** An older log file that is still in use, only in directories of early LevelDB versions. */
  readonly previous: number
  /** Files created before the last record have lower numbers. */
  readonly nextFile: number
}

/** The fields of a record by tag: n for a varint, s for a length-prefixed string. */
const FIELDS: Readonly<Record<number, string>> = {
  1: 's',
  2: 'n',
  3: 'n',
  4: 'n',
  5: 'ns',
  6: 'nn',
  7: 'nnnss',
  9: 'n',
  // RocksDB's database id, the only additional field that precedes the file numbers.
  8193: 's',
}
const OLDEST = 2
const NEXT_FILE = 3
const PREVIOUS = 9

/** Reads the manifest up to the first invalid data; LevelDB reports errors in the rest. */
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

/** The tags of all fields, each with its first number. */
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
    // RocksDB's additional fields follow the file numbers.
    if (kinds === undefined) return
    const numbers: number[] = []
    for (const kind of kinds) {
      numbers.push(number())
      if (kind === 's') at += numbers.at(-1) ?? 0
    }
    yield [tag, numbers[0] ?? 0]
  }
}
