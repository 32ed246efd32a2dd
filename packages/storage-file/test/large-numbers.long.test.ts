import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ORIGIN } from '@coracle/raft-core'
import { expect, test } from 'vitest'
import { salvageEntries } from '../src/index.ts'
import { LogState } from '../src/log-state.ts'
import { EMPTY, Manifest, MARKER_BYTES, readManifest } from '../src/manifest.ts'
import { prepareRecord } from '../src/records.ts'
import { ALL, batchOf, smallStorage, testDirectory } from './support.ts'

const directory = testDirectory()

/** Writes a single-entry log that uses `number` as both record number and file number. */
async function writeLog(location: string, number: number): Promise<void> {
  const marker = new Uint8Array(MARKER_BYTES).fill(7)
  const segment = Buffer.alloc(4_096)
  const summary = new LogState().summary()
  prepareRecord(
    { ...batchOf(1, 2, 1, 3_000), compacted: null, summary },
    { marker, number },
  ).encode(segment)
  await mkdir(location)
  await writeFile(join(location, `log-${number}`), segment)
  await new Manifest(location, EMPTY, { fsync: false }).update({
    lastRecord: number,
    segments: [{ file: number, bytes: segment.length, marker }],
  })
}

test.each([2 ** 31, 2 ** 32, 2 ** 53 - 10])(
  'record and file numbers can exceed %d',
  async (limit) => {
    await writeLog(directory.data, limit - 2)
    for (let index = 2; index <= 5; index++) {
      await using storage = smallStorage(directory.data)
      await storage.load()
      expect(await storage.entries(1, index, ALL)).toEqual(batchOf(1, index, 1, 3_000).entries)
      await storage.append(batchOf(index, index + 1, 1, 3_000))
    }
    expect(await readManifest(directory.data)).toMatchObject({ lastRecord: limit + 2 })
    expect(await salvageEntries(directory.data, ORIGIN)).toHaveLength(5)
  },
)
