/** Tests what the storage assumes about a real engine, so that an upgrade cannot change it unnoticed. */
import { randomBytes } from 'node:crypto'
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeEach, expect, test } from 'vitest'
import type { Engine } from '../src/engine.ts'
import { writesIn } from '../src/leveldb-log.ts'
import { createEngine } from '../src/options.ts'
import type { RocksDbBinding } from '../src/rocksdb-binding.ts'

const ALL = { gte: Buffer.of(0), lt: Buffer.of(0xff), highWaterMarkBytes: 1 << 20 }
const [A, B] = [Buffer.of(1), Buffer.of(2)]
const hex = (bytes: Uint8Array | undefined) => Buffer.from(bytes!).toString('hex')

export function testEngineAssumptions(rocksdb: RocksDbBinding | null): void {
  let location = ''
  let engine: Engine
  beforeEach(async () => {
    location = await mkdtemp(join(tmpdir(), 'storage-level-'))
    engine = createEngine(location, rocksdb, 1 << 20)
    await engine.open()
    return () => engine.close().then(() => rm(location, { recursive: true }))
  })

  function put(keys: readonly Uint8Array[], value: Uint8Array): Promise<void> {
    const batch = engine.batch()
    for (const key of keys) batch.put(key, value)
    return batch.write({ sync: false })
  }

  async function findFile(pattern: RegExp): Promise<string> {
    const names = await readdir(location)
    return join(
      location,
      names.findLast((name) => pattern.test(name))!,
    )
  }

  test('a batch is one record of the write-ahead log, which has left the process even without a sync', async () => {
    await put([A, B], randomBytes(40_000))
    const records = [...writesIn(await readFile(await findFile(/\.log$/)))]
    expect(records).toHaveLength(1)
    expect(records[0]!.length).toBeGreaterThan(80_000)
  })

  test('a batch copies its values, and applies its changes in order', async () => {
    const value = Buffer.of(7)
    const batch = engine.batch()
    batch.del(A)
    batch.put(A, value)
    batch.put(B, value)
    batch.del(B)
    value.fill(8)
    await batch.write({ sync: false })
    expect([hex(await engine.get(A)), await engine.get(B)]).toEqual(['07', undefined])
  })

  test('a read does not reuse the buffer of an earlier one', async () => {
    for (const key of [A, B]) await put([key], key)
    const iterator = engine.iterator(ALL)
    const rows = await iterator.nextv(2)
    await iterator.close()
    const values = [await engine.get(A), await engine.get(B)]
    expect([...rows.flat(), ...values].map(hex).join()).toBe('01,01,02,02,01,02')
  })

  test('keys are ordered as unsigned bytes, and a range includes only its lower bound', async () => {
    const keys = ['01', '02', '0200', '7f', '80', '81']
    await put(
      keys.map((key) => Buffer.from(key, 'hex')),
      A,
    )
    for (const reverse of [false, true]) {
      const found = (await engine.keys({ gte: B, lt: Buffer.of(0x81), reverse }).all()).map(hex)
      expect(reverse ? found.reverse() : found).toEqual(keys.slice(1, -1))
    }
  })

  test('an iterator does not see writes that follow its creation', async () => {
    await put([A], A)
    const iterator = engine.iterator(ALL)
    await put([A, B], B)
    const rows = await iterator.nextv(2)
    await iterator.close()
    expect(rows.flat().map(hex)).toEqual(['01', '01'])
  })

  test('a scan of an unreadable table fails instead of ending early', async () => {
    await put([A, B], Buffer.alloc(1_000))
    await engine.compactRange(ALL.gte, ALL.lt)
    await engine.close()
    const table = await findFile(/\.(ldb|sst)$/)
    await writeFile(table, (await readFile(table)).fill(0xff, 0, 16))
    await engine.open()
    const corrupt = { code: 'LEVEL_CORRUPTION' }
    await expect(engine.get(A)).rejects.toMatchObject(corrupt)
    await expect(engine.keys(ALL).all()).rejects.toMatchObject(corrupt)
  })

  test('the engine does not delete snapshot files', async () => {
    const names = ['snapshot-1.data', 'snapshot-0-2.tmp']
    for (const name of names) await writeFile(join(location, name), '')
    await put([A], A)
    await engine.compactRange(ALL.gte, ALL.lt)
    await engine.close()
    await engine.open()
    expect(await readdir(location)).toEqual(expect.arrayContaining(names))
  })
}
