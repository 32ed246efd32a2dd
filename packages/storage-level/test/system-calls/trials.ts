/** Child process that fails each file operation of a storage in turn, and prints their number. */
import assert from 'node:assert/strict'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Storage, wrapStorage } from '@coracle/raft-core'
import { logName, logNumbers } from '../../src/journal.ts'
import { LevelStorage } from '../../src/level-storage.ts'
import { fragmentEnd } from '../../src/leveldb-log.ts'
import { sharedStorage } from '../../src/shared/shared-storage.ts'
import { copyLiveDirectory } from '../live-copy.ts'
import { loadBinding } from '../rocksdb.ts'
import { olderRelease, opener, type Setup } from '../small-buffer.ts'

export interface Scenario {
  /** After a crash, all later operations fail too. */
  readonly fault: 'error' | 'crash'
  /** The write-ahead logs that the start finds. With none, it is the first start. */
  readonly logs: 0 | 1 | 2
  readonly isRocksDb?: boolean
  readonly isShared?: boolean
  readonly lacksLinks?: boolean
  /** A second fault, which makes the storage put its logs back. */
  readonly hasUnreadableLog?: boolean
  /** Whether an older release writes to the directory before the next start. */
  readonly rollsBack?: boolean
}

const [root = '', json = ''] = process.argv.slice(2)
const scenario = JSON.parse(json) as Scenario
const original = join(root, 'original')

function open(location: string, setup?: Setup): Storage {
  const { isShared = false, isRocksDb } = scenario
  const rocksdb = isRocksDb ? loadBinding() : undefined
  const openDatabase = opener(location, { fsync: true, isShared, rocksdb, ...setup })
  if (!isShared) return new LevelStorage(openDatabase)
  const disk = sharedStorage(openDatabase)
  const group = disk.group('a')
  return wrapStorage(group, { [Symbol.asyncDispose]: () => group.close().finally(disk.close) })
}

/** `terms` has the term of each acknowledged entry. */
async function append(storage: Storage, terms: number[], term: number, bytes = 100): Promise<void> {
  const data = new Uint8Array(bytes)
  const entry = { index: terms.length + 1, term, type: 'command', data } as const
  await storage.append({ reset: null, entries: [entry], hardState: null })
  terms.push(term)
}

async function load(storage: Storage): Promise<number[]> {
  const { lastIndex } = await storage.load()
  if (lastIndex === 0) return []
  return (await storage.entries(1, lastIndex + 1, { maxBytes: Infinity })).map(({ term }) => term)
}

/** Leaves some entries in a table, and the others in the logs. */
async function prepare(): Promise<number[]> {
  const terms: number[] = []
  if (scenario.logs === 0) return (mkdirSync(original), terms)
  for (const isLast of [false, true]) {
    await using storage = open(join(root, 'live'))
    await storage.load()
    for (let count = 0; count < 3; count++) await append(storage, terms, 1)
    if (isLast) copyLiveDirectory(join(root, 'live'), original)
  }
  if (scenario.logs === 2) {
    const number = logNumbers(readdirSync(original)).at(-1)!
    const log = readFileSync(join(original, logName(number)))
    const end = fragmentEnd(log, 0)!
    writeFileSync(join(original, logName(number)), log.subarray(0, end))
    writeFileSync(join(original, logName(number + 1)), log.subarray(end))
  }
  return terms
}

/** Returns whether the step exists. */
async function runWithFault(location: string, terms: number[], step: number): Promise<boolean> {
  const flags = (scenario.lacksLinks ? 1 : 0) + (scenario.hasUnreadableLog ? 2 : 0)
  existsSync(`/faults/${step}/${scenario.fault === 'crash' ? 1e9 : step}/${flags}`)
  const storage = open(location)
  const found = await load(storage).catch((error: { code: string }) => {
    // Any other code would tell the operator to replace a healthy member.
    if (error.code !== 'IO_FAILED') throw error
  })
  if (found) {
    assert.deepEqual(found, terms)
    // The first entry fills the memtable, so that the second one starts a new log.
    await Promise.allSettled([
      append(storage, terms, 2, 70_000).then(() => append(storage, terms, 2)),
    ])
  }
  await Promise.allSettled([storage[Symbol.asyncDispose]()])
  return existsSync('/faults/0/0/0')
}

/** An older release cannot repair a lost log. Whatever it finds and adds must stay as it is. */
async function rollBack(location: string, terms: number[]): Promise<number[]> {
  await using storage = open(location, olderRelease())
  const found = await load(storage)
  if (!scenario.hasUnreadableLog) assert.deepEqual(found.slice(0, terms.length), terms)
  await append(storage, found, 3)
  return found
}

async function checkRestart(location: string, acknowledged: number[]): Promise<void> {
  const terms = scenario.rollsBack ? await rollBack(location, acknowledged) : acknowledged
  await using storage = open(location)
  const found = await load(storage)
  // A failed append may have taken effect.
  assert.deepEqual(scenario.rollsBack ? found : found.slice(0, terms.length), terms)
  await append(storage, found, 4)
}

const initialTerms = await prepare()
let step = 0
for (let hasStep = true; hasStep;) {
  step += 1
  const terms = [...initialTerms]
  // RocksDB cannot close after a failure, so the restart uses a copy.
  const [faulty, restarted] = [join(root, `faulty-${step}`), join(root, `restarted-${step}`)]
  try {
    copyLiveDirectory(original, faulty)
    hasStep = await runWithFault(faulty, terms, step)
    copyLiveDirectory(faulty, restarted)
    // The copy omits lock files, but this one identifies an unfinished RocksDB directory.
    if (existsSync(join(faulty, 'rocksdb.lock'))) writeFileSync(join(restarted, 'rocksdb.lock'), '')
    await checkRestart(restarted, terms)
  } catch (cause) {
    throw new Error(`step ${step} left ${readdirSync(faulty).join(' ')}`, { cause })
  }
  rmSync(restarted, { recursive: true })
}
process.stdout.write(String(step))
