/** Crash and disk-full tests for on-disk storage, using a child process as the writer. */
import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { FROM_SOURCES } from './from-sources.ts'

interface Entry {
  readonly index: number
  readonly term: number
  readonly type: 'command'
  readonly data: Uint8Array
}

/** A subset of the `Storage` interface, duplicated because tooling cannot depend on `raft-core`. */
interface Storage extends AsyncDisposable {
  load(): Promise<{ readonly lastIndex: number; readonly hardState: object }>
  append(batch: {
    readonly reset: null
    readonly entries: readonly Entry[]
    readonly hardState: ReturnType<typeof hardStateAt>
  }): Promise<void> | undefined
  entries(
    from: number,
    to: number,
    options: { readonly maxBytes: number },
  ): Promise<readonly { readonly index: number }[]>
}

type OpenStorage = (options: { readonly location: string; readonly fsync?: boolean }) => Storage

const BATCH = [0, 1, 2]

/**
 * The main loop of the child process. Appends batches of log entries indefinitely, and prints the
 * last log index after each successful append.
 */
export async function appendForEver(open: OpenStorage): Promise<void> {
  const [location = '', fsync, dataBytes] = process.argv.slice(2)
  const storage = open({ location, fsync: fsync === 'true' })
  const { lastIndex } = await storage.load()
  const data = new Uint8Array(Number(dataBytes)).fill(7)
  for (let first = lastIndex + 1; ; first += BATCH.length) {
    const entries = BATCH.map((i): Entry => ({
      index: first + i,
      term: first,
      type: 'command',
      data,
    }))
    try {
      await storage.append({ reset: null, entries, hardState: hardStateAt(first) })
    } catch (error) {
      const { code, message } = error as { code?: unknown; message?: unknown }
      process.stdout.write(`failed ${JSON.stringify({ code, message })}\n`)
      return
    }
    process.stdout.write(`${first + BATCH.length - 1}\n`)
  }
}

/**
 * Registers the crash and disk-full tests. `writer` is the child process script, which must call
 * {@link appendForEver} with the storage implementation under test.
 */
export function storageProcessTests({
  test,
  open,
  writer,
}: {
  readonly test: (name: string, run: () => Promise<void>) => void
  readonly open: OpenStorage
  readonly writer: URL
}): void {
  for (const fsync of [true, false])
    test(`acknowledged batches are durable and atomic across SIGKILL (fsync: ${fsync})`, async () => {
      await using child = await startWriter(writer, { fsync, dataBytes: 100 })
      const { location } = child
      let acknowledged = 0
      let count = 0
      for await (const line of child.lines) {
        acknowledged = Number(line)
        if (++count !== 50) continue
        await assertLocked(open, location)
        child.process.kill('SIGKILL')
      }
      assert.ok(count >= 50, `the writer ended after ${count} batches`)

      await using storage = open({ location })
      const { lastIndex, hardState } = await storage.load()
      assert.equal(lastIndex % BATCH.length, 0)
      assert.deepEqual(hardState, hardStateAt(lastIndex - BATCH.length + 1))
      await assertEntries(storage, { lastIndex, acknowledged })
    })

  // Only Linux has strace.
  if (process.platform === 'linux')
    test('an append reaches fdatasync, and fails if that system call fails', async () => {
      const strace = ['strace', '-fqq', '--trace=fdatasync', '--status=none', '--signal=none']
      const wrapper = [...strace, '--inject=fdatasync:error=EIO:when=20+']
      await using child = await startWriter(writer, { fsync: true, dataBytes: 1, wrapper })
      const lines: string[] = []
      // strace counts the calls of each thread separately.
      for await (const line of child.lines) if (lines.push(line) === 200) break
      assert.match(lines.at(-1) ?? 'no output; is strace installed?', /IO_FAILED/)
    })

  test('append fails when the disk is full, without losing acknowledged entries', async () => {
    await using child = await startWriter(writer, {
      fsync: true,
      dataBytes: 20_000,
      maxFileBytes: 1 << 20,
    })
    const { location } = child
    let acknowledged = 0
    let failure = ''
    for await (const line of child.lines)
      if (line.startsWith('failed')) failure = line
      else acknowledged = Number(line)
    assert.match(failure, /IO_FAILED/)
    assert.ok(failure.includes(location), `the directory is not named in ${failure}`)
    assert.ok(acknowledged > 0, 'nothing was acknowledged')

    await using storage = open({ location })
    const { lastIndex } = await storage.load()
    await assertEntries(storage, { lastIndex, acknowledged })
  })
}

/**
 * Returns a different Raft hard state (term and vote) for each batch, so that tests can verify that
 * it is written atomically with the batch's entries.
 */
function hardStateAt(term: number): { term: number; votedFor: string; commitIndex: number } {
  return { term, votedFor: `node ${term}`, commitIndex: 0 }
}

interface Writer extends AsyncDisposable {
  readonly location: string
  readonly process: ChildProcess
  readonly lines: AsyncIterable<string>
}

/**
 * Starts the writer process with a new data directory. `maxFileBytes` sets a file size limit to
 * simulate a full disk. `wrapper` is a command that runs Node.js.
 */
async function startWriter(
  program: URL,
  options: {
    readonly fsync: boolean
    readonly dataBytes: number
    readonly maxFileBytes?: number
    readonly wrapper?: readonly string[]
  },
): Promise<Writer> {
  const { fsync, dataBytes, maxFileBytes, wrapper = [] } = options
  const root = await mkdtemp(join(tmpdir(), 'storage-process-'))
  const location = join(root, 'data')
  const path = fileURLToPath(program)
  const limit = maxFileBytes === undefined ? 'unlimited' : maxFileBytes / 512
  const shell = ['-c', `ulimit -f ${limit} && exec "$0" "$@"`, ...wrapper, process.execPath]
  // A full disk also fails the storage's background work, which is reported as a warning.
  if (maxFileBytes !== undefined) shell.push('--no-warnings')
  const child = spawn(
    'sh',
    [...shell, ...FROM_SOURCES, path, location, `${fsync}`, `${dataBytes}`],
    {
      cwd: dirname(path),
      stdio: ['ignore', 'pipe', 'inherit'],
    },
  )
  const closed = new Promise((resolve) => child.once('close', resolve))
  return {
    location,
    process: child,
    lines: createInterface({ input: child.stdout })[Symbol.asyncIterator](),
    async [Symbol.asyncDispose]() {
      child.kill('SIGKILL')
      child.stdout.destroy()
      await closed
      await rm(root, { recursive: true })
    },
  }
}

async function assertLocked(open: OpenStorage, location: string): Promise<void> {
  await using storage = open({ location })
  const start = `data directory ${location} is in use by another process`
  await assert.rejects(storage.load(), (error: Error & { code: unknown; location: unknown }) => {
    assert.deepEqual([error.code, error.location], ['LOCKED', location])
    return error.message.startsWith(start)
  })
}

async function assertEntries(
  storage: Storage,
  { lastIndex, acknowledged }: { readonly lastIndex: number; readonly acknowledged: number },
): Promise<void> {
  assert.ok(
    lastIndex >= acknowledged,
    `${acknowledged} was acknowledged, but the log ends at ${lastIndex}`,
  )
  const entries = await storage.entries(1, lastIndex + 1, { maxBytes: 2 ** 40 })
  assert.deepEqual(
    entries.map(({ index }) => index),
    Array.from({ length: lastIndex }, (_, i) => i + 1),
  )
}
