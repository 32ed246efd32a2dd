import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ClassicLevel } from 'classic-level'
import { expect, onTestFinished, test } from 'vitest'
import { Database } from '../src/database.ts'
import { BOUNDS_KEYS, boundsKey, chunkKey, HARD_STATE_KEY, numberIn } from '../src/keys.ts'
import { WriteSequence } from '../src/write-sequence.ts'
import { MemoryDisk } from './memory-disk.ts'

test('integers in keys have 64 bits, and are big-endian', () => {
  const key = Buffer.from(chunkKey(0x1f_fe_fd_fc_fb_fa_f9, 0x01_02_03_04_05))
  expect(key.toString('hex')).toBe('63' + '001ffefdfcfbfaf9' + '0000000102030405')
})

test.each([2 ** 31, 2 ** 32, 2 ** 53 - 10])(
  'write sequence numbers can exceed %d',
  async (limit) => {
    const location = await mkdtemp(join(tmpdir(), 'storage-level-'))
    const engine = new ClassicLevel<Uint8Array, Uint8Array>(location, {
      keyEncoding: 'view',
      valueEncoding: 'view',
    })
    onTestFinished(() => engine.close().then(() => rm(location, { recursive: true })))
    await engine.open()
    const database = new Database(location, engine, {
      sync: false,
      files: new MemoryDisk().openFiles(),
    })
    await database.write((batch) =>
      WriteSequence.create({ ...batch, put: (_, fill) => batch.put(boundsKey(limit - 2), fill) }),
    )
    for (const number of [limit - 1, limit, limit + 1]) {
      const writes = await WriteSequence.open(database)
      await writes.write((batch) => batch.putRecord(HARD_STATE_KEY, (writer) => writer.u64(number)))
      const reopened = await WriteSequence.open(database)
      expect(await reopened.readRecord(HARD_STATE_KEY, (reader) => reader.u64())).toBe(number)
      expect((await database.keys(BOUNDS_KEYS)).map(numberIn)).toEqual([number])
    }
  },
)
