/** Tests the SQLite adapter of the storage guide, with the code from the manual. */
import { type ChildProcess, execFile, fork } from 'node:child_process'
import { once } from 'node:events'
import { readFile, writeFile } from 'node:fs/promises'
import { isBuiltin } from 'node:module'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { freeAddresses, isInstalled } from '@coracle/tooling-test-support'
import { expect, onTestFinished, test } from 'vitest'
import { findBlocks } from '../markdown.js'
import { stripTypes } from '../strip-types.js'
import { installedBy, projectWith, readPage } from './example-projects.ts'

const TIMEOUT_MS = 300_000
const page = readPage('apps/docs/core/storage.md')
const records = readPage('apps/docs/examples/core/sqlite-records.mts')
const adapter = readPage('apps/docs/examples/core/sqlite-storage.mts')
const suite = findBlocks(page, ['ts']).find((code) => code.includes('storageConformance('))!

/**
 * Replaces `node:sqlite` on Node 20. This binding keeps a closed file open until its statements are
 * garbage collected, so `close` must release the lock first.
 */
const FALLBACK = `
  import * as binding from '@photostructure/sqlite'
  export function DatabaseSync(path) {
    const db = new binding.DatabaseSync(path)
    const closeFile = db.close.bind(db)
    function close() {
      try {
        db.exec('PRAGMA locking_mode = NORMAL; SELECT * FROM sqlite_schema')
      } catch {
        // Another connection has the lock.
      }
      closeFile()
    }
    return Object.defineProperty(db, 'close', { value: close })
  }`

/** Creates a project with the adapter and `main.mjs`, and returns its directory. */
async function projectOf(main: string, packages: readonly string[] = []): Promise<string> {
  const cwd = await projectWith([...installedBy(page), ...packages, '@photostructure/sqlite'])
  const sqlite = isBuiltin('node:sqlite') ? 'node:sqlite' : './fallback.mjs'
  const files = {
    'fallback.mjs': FALLBACK,
    'sqlite-records.mjs': records.replace('node:sqlite', sqlite),
    'sqlite-storage.mjs': adapter,
    'main.mjs': main,
  }
  for (const [name, code] of Object.entries(files))
    await writeFile(join(cwd, name), stripTypes(code))
  return cwd
}

/** Runs `main.mjs`, and returns its output even if it fails. */
async function run(cwd: string, wrapper: readonly string[] = []): Promise<string> {
  const [command, ...args] = [...wrapper, process.execPath, 'main.mjs']
  const options = { cwd, timeout: TIMEOUT_MS, killSignal: 'SIGKILL' } as const
  const { stdout, stderr } = await promisify(execFile)(command, args, options).catch(
    (error: { stdout: string; stderr: string }) => error,
  )
  return stdout + stderr
}

/** Returns a wrapper that injects a fault into the system calls that sync a file. */
function atSync(fault: string): string[] {
  const strace = ['strace', '-fqq', '--trace=fsync,fdatasync', '--status=none', '--signal=none']
  return [...strace, `--inject=fsync,fdatasync:${fault}`]
}

test('the adapter passes the conformance suite', { timeout: TIMEOUT_MS }, async () => {
  const main = `
    import { spawnSync } from 'node:child_process'
    import { readFile, writeFile } from 'node:fs/promises'
    import { openRecords } from './sqlite-records.mts'

    const moreOptions = {
      async openInOtherProcess(disk) {
        const code = \`import { sqliteStorage } from './sqlite-storage.mjs'
          await sqliteStorage(process.argv[1]).load()\`
        const args = ['--input-type=module', '-e', code, join(disk, 'raft.db')]
        return spawnSync(process.execPath, args).status === 0
      },
      async damageSnapshot(disk) {
        const path = join(disk, 'raft.db')
        const db = openRecords(path)
        const part = db.get('chunk', 1).data.subarray(-32)
        db.close()
        const file = await readFile(path)
        file[file.indexOf(part)] ^= 1
        await writeFile(path, file)
      },
    }
    ${suite.replace('storageConformance({', '$& ...moreOptions,')}`
  const output = await run(await projectOf(main))
  expect(output).toMatch(/ fail 0$/m)
  expect(output).toContain('a disk stays locked for other processes')
  expect(output).toContain('reading a corrupted snapshot fails')
})

test('a second open fails with LOCKED', async () => {
  const main = `
    import { sqliteStorage } from './sqlite-storage.mts'

    const first = sqliteStorage('raft.db')
    await first.load()
    await sqliteStorage('raft.db').load().catch((error) => console.log(error.code))
    await first.close()`
  expect(await run(await projectOf(main))).toBe('LOCKED\n')
})

test('a flipped bit never changes the loaded data', { timeout: TIMEOUT_MS }, async () => {
  const main = `
    import { readFileSync, writeFileSync } from 'node:fs'
    import { bootstrapMembership } from '@coracle/raft-core'
    import { sqliteStorage } from './sqlite-storage.mts'

    async function read(path) {
      const storage = sqliteStorage(path)
      try {
        const stored = await storage.load()
        const entries = stored.lastIndex ? await storage.entries(1, 2, { maxBytes: 1 }) : []
        return JSON.stringify([stored, entries])
      } finally {
        await storage.close()
      }
    }

    const storage = sqliteStorage('raft.db')
    await storage.load()
    const position = { index: 1, term: 5 }
    const entries = [{ ...position, type: 'command', data: Uint8Array.of(7) }]
    const hardState = { term: 5, votedFor: 'b', commitIndex: 1 }
    await storage.append({ reset: null, entries, hardState })
    const meta = { position, membership: bootstrapMembership([]), membershipIndex: 0 }
    await storage.writeSnapshot(meta, [Uint8Array.of(8)])
    await storage.close()

    const [file, expected] = [readFileSync('raft.db'), await read('raft.db')]
    const outcomes = new Set()
    for (const [at, byte] of file.entries()) {
      if (byte === 0) continue
      // Clearing the lowest set bit turns the smallest counts and IDs into 0.
      writeFileSync('flipped.db', file.with(at, byte & (byte - 1)))
      const found = await read('flipped.db').catch(() => null)
      outcomes.add(found === null ? 'rejected' : found === expected ? 'intact' : 'changed at ' + at)
    }
    console.log([...outcomes].sort().join())`
  expect(await run(await projectOf(main))).toBe('intact,rejected\n')
})

test('a write that does not fit is rolled back, and the adapter keeps working', async () => {
  const main = `
    import { bootstrapMembership } from '@coracle/raft-core'
    import { sqliteStorage } from './sqlite-storage.mts'

    const storage = sqliteStorage('raft.db')
    await storage.load()
    const position = { index: 1, term: 1 }
    const meta = { position, membership: bootstrapMembership([]), membershipIndex: 0 }
    const write = (bytes) => storage.writeSnapshot(meta, [new Uint8Array(bytes)])
    await write(1_000)
    await write(1_000_000).catch((error) => console.log(error.code))
    await storage.dropUnfinished()
    console.log((await storage.readSnapshot()).bytes)
    await write(2_000)
    console.log((await storage.readSnapshot()).bytes)`
  const cwd = await projectOf(main)
  // At this limit, SQLite reports the same error as on a full disk.
  const file = join(cwd, 'sqlite-records.mjs')
  const code = await readFile(file, 'utf8')
  await writeFile(file, code.replace('BEGIN EXCLUSIVE', 'PRAGMA max_page_count = 50; $&'))
  expect(await run(cwd)).toBe('ENOSPC\n1000\n2000\n')
})

test.runIf(isInstalled('strace'))('an append syncs, and rejects if the sync fails', async () => {
  const main = `
    import { sqliteStorage } from './sqlite-storage.mts'

    const storage = sqliteStorage('raft.db')
    await storage.load()
    try {
      for (let term = 1; term <= 20; term++) {
        const hardState = { term, votedFor: 'a', commitIndex: 0 }
        await storage.append({ reset: null, entries: [], hardState })
      }
    } catch (error) {
      console.log(error.message)
    }`
  expect(await run(await projectOf(main), atSync('error=EIO:when=20+'))).toBe('disk I/O error\n')
})

test.runIf(isInstalled('strace'))(
  'a kill at any sync leaves each write complete or absent',
  { timeout: TIMEOUT_MS },
  async () => {
    // Each run checks the stored data, and then replaces it with that of the next term.
    const main = `
    import { bootstrapMembership } from '@coracle/raft-core'
    import { sqliteStorage } from './sqlite-storage.mts'

    const storage = sqliteStorage('raft.db')
    const { hardState, lastIndex, snapshot } = await storage.load()
    const [entry] = lastIndex ? await storage.entries(1, 2, { maxBytes: 1 }) : []
    const { value } = (await (await storage.readSnapshot())?.chunks.next()) ?? {}
    const log = hardState.term === (entry?.term ?? 0)
    console.log(log && snapshot?.position.term === value?.[0] ? 'consistent' : 'inconsistent')

    const term = hardState.term + 1
    const data = Uint8Array.of(term)
    const entries = [{ index: 1, term, type: 'command', data }]
    await storage.append({ reset: null, entries, hardState: { ...hardState, term } })
    const position = { index: 1, term }
    const meta = { position, membership: bootstrapMembership([]), membershipIndex: 0 }
    await storage.writeSnapshot(meta, [data])
    console.log('done')`
    const cwd = await projectOf(main)
    let kills = 0
    while (!(await run(cwd, atSync(`signal=KILL:when=${kills + 1}`))).includes('done')) {
      expect(await run(cwd)).toBe('consistent\ndone\n')
      expect(++kills).toBeLessThan(100)
    }
    expect(kills).toBeGreaterThan(1)
  },
)

/** Puts each key that it receives, and responds to an empty message with all keys. */
const MEMBER = `
  import { startKvStore } from '@coracle/kv-state-machine'
  import { tcpTransport } from '@coracle/transport-tcp'
  import { sqliteStorage } from './sqlite-storage.mts'

  const { id, membership } = JSON.parse(process.argv[2])
  const [host, port] = membership.find((member) => member.id === id).address.split(':')
  const kv = await startKvStore({
    id,
    membership,
    storage: sqliteStorage(id + '.db'),
    transport: tcpTransport({ id, cluster: 'test', listen: { host, port: Number(port) } }),
    snapshotEntries: 10,
    keepEntries: 2,
    requestTimeoutTicks: 2_000,
  })
  process.on('message', async (key) => {
    if (key) return process.send(await kv.put(key, 'value'))
    const { pairs } = await kv.range({ prefix: '' })
    process.send(pairs.map((pair) => pair.keyText))
  })
  process.send('started')`

async function kill(member: ChildProcess): Promise<void> {
  if (member.kill('SIGKILL')) await once(member, 'exit')
}

async function request(member: ChildProcess, key: string): Promise<unknown> {
  member.send(key)
  return (await once(member, 'message'))[0]
}

test(
  'three members keep every acknowledged write when they are killed',
  { timeout: TIMEOUT_MS },
  async () => {
    const cwd = await projectOf(MEMBER, ['@coracle/kv-state-machine', '@coracle/transport-tcp'])
    const membership = (await freeAddresses(3)).map((address, at) => ({ id: `m${at}`, address }))
    async function start(at: number): Promise<ChildProcess> {
      const member = fork('main.mjs', [JSON.stringify({ id: `m${at}`, membership })], {
        cwd,
        execArgv: [],
      })
      onTestFinished(() => kill(member))
      await once(member, 'message')
      return member
    }
    const startAll = () => Promise.all([start(0), start(1), start(2)])
    const keys: string[] = []
    async function put(member: ChildProcess, count: number): Promise<void> {
      for (let left = count; left > 0; left--) {
        const key = `key-${keys.length}`
        await request(member, key)
        keys.push(key)
      }
    }

    const [a, b, c] = await startAll()
    await put(c, 15)
    await kill(c)
    // The others compact their logs, so the restarted member needs a snapshot.
    await put(a, 50)
    const restarted = await start(2)
    await put(restarted, 5)
    await Promise.all([a, b, restarted].map(kill))

    for (const member of await startAll())
      expect(await request(member, '')).toEqual(keys.toSorted())
  },
)
