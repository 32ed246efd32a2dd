/** LevelDB skips a table that it cannot open, as without a free file descriptor. A renamed table has the same effect. */
import { mkdtemp, readdir, rename, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { LogOutline } from '@coracle/raft-core'
import { beforeEach, expect, test } from 'vitest'
import type { Keyspace } from '../src/database.ts'
import { putEntries, readEntries } from '../src/entry-records.ts'
import { entryKeys } from '../src/keys.ts'
import { WriteSequence } from '../src/write-sequence.ts'
import { opener } from './small-buffer.ts'

const IO_FAILED = { code: 'IO_FAILED' }
const COUNT = 10

let location = ''
let database: Keyspace
const open = () => opener(location, { writeBufferBytes: 4 << 20 })()
beforeEach(async () => {
  location = await mkdtemp(join(tmpdir(), 'storage-level-'))
  database = await open()
  // Every open reads the format from this table, and thereby caches it.
  await flush()
  return () => database.close().then(() => rm(location, { recursive: true }))
})

/** Each entry is larger than the read-ahead, so that a short read does not reach the end of the log. */
function append(from: number, to: number, term: number): Promise<void> {
  const data = new Uint8Array(70_000)
  return database.write((batch) => {
    for (let index = from; index < to; index++)
      putEntries(batch, [{ index, term, type: 'command', data }])
  })
}

/** Moves the latest writes into a new table, and returns its path. Another open empties the table cache. */
async function flush(): Promise<string> {
  for (let opens = 0; opens < 2; opens++) database = await database.close().then(open)
  const tables = (await readdir(location)).filter((name) => name.endsWith('.ldb'))
  return join(location, tables.sort().at(-1)!)
}

async function without<Result>(table: string, read: () => Promise<Result>): Promise<Result> {
  await rename(table, `${table}.away`)
  return await read().finally(() => rename(`${table}.away`, table))
}

function readFirstEntry() {
  const compacted = { index: 0, term: 0 }
  const termRuns = [{ from: 1, term: 2 }]
  const outline = new LogOutline({ compacted, lastIndex: COUNT, termRuns, memberships: [] })
  return readEntries(database, outline, { from: 1, to: 2, maxBytes: 0 })
}

test.each(['missing', 'outdated'])('entries that seem %s are an I/O error', async (symptom) => {
  if (symptom === 'outdated') await append(1, 3, 1).then(flush)
  await append(1, 3, 2)
  const table = await flush()
  await append(3, COUNT + 1, 2)
  await expect(without(table, readFirstEntry)).rejects.toMatchObject(IO_FAILED)
  expect(await readFirstEntry()).toMatchObject([{ index: 1, term: 2 }])
})

test.each([false, true])('a limited list of keys omits none (reverse: %s)', async (reverse) => {
  await append(reverse ? 3 : 1, reverse ? 5 : 3, 2)
  const table = await flush()
  await append(reverse ? 1 : 3, reverse ? 3 : 5, 2)
  const list = () => database.keys(entryKeys(1), { limit: 2, reverse })
  await expect(without(table, list)).rejects.toMatchObject(IO_FAILED)
  expect(await list()).toHaveLength(2)
})

test('a deleted header that seems to exist is an I/O error', async () => {
  const writes = await WriteSequence.open(database)
  await writes.write(() => {})
  const table = await flush()
  await (await WriteSequence.open(database)).write(() => {})
  const load = () => WriteSequence.open(database)
  database = await database.close().then(open)
  await expect(without(table, load)).rejects.toMatchObject(IO_FAILED)
  expect((await load()).number).toBe(2)
})
