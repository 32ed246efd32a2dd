/** Tests audit log buffering and file handling. */
import { execFileSync } from 'node:child_process'
import { mkdtemp, open, readFile, rename, rm, stat, truncate, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import type { CallRecord } from '@coracle/etcd-api'
import { until } from '@coracle/tooling-test-support'
import { afterAll, expect, onTestFinished, test, vi } from 'vitest'
import { AuditLines, openAuditLog } from '../../src/member/audit/audit-lines.ts'

const directory = await mkdtemp(join(tmpdir(), 'coracle-test-'))
afterAll(() => rm(directory, { recursive: true }))

const call = (method: string): CallRecord => ({ method, remote: 'in-process', outcome: 'ok' })
const drained = (audit: AuditLines) => until('all is written', () => audit.pendingBytes === 0)

/**
 * Parses the audit log. Returns the method name for each request line, and the count for each line
 * that reports dropped records.
 */
function summarize(text: string): unknown[] {
  const lines = text.trimEnd().split('\n')
  return lines.map((line) => JSON.parse(line)).map(({ method, lost }) => lost ?? method)
}

function logInto(messages: string[]) {
  const note = (fields: object, message: string): void =>
    void messages.push(`${message} ${JSON.stringify(fields)}`)
  return { error: note, info: note } as never
}

/**
 * Creates an audit log on a fake disk with the given number of free bytes. Retries are not delayed.
 */
function onDisk(room: number) {
  const disk = { room, text: '', messages: [] as string[] }
  const destination = {
    refresh: () => Promise.resolve(disk.text === ''),
    async write(bytes: Uint8Array) {
      if (disk.room === 0) throw new Error('ENOSPC')
      const taken = bytes.subarray(0, disk.room)
      disk.text += Buffer.from(taken).toString()
      disk.room -= taken.length
      return taken.length
    },
    async [Symbol.asyncDispose]() {},
  }
  const clock = { timeOfDay: () => 0, sleep: () => setImmediate() }
  const log = logInto(disk.messages)
  return { disk, audit: new AuditLines(destination, { member: 'a', log, clock }) }
}

async function inFile(name: string, messages: string[] = []) {
  const path = join(directory, name)
  return {
    path,
    audit: (await openAuditLog({ auditLogPath: path, name: 'a' }, logInto(messages)))!,
  }
}

test('buffers up to 16 MiB while the disk is full, and logs the number of dropped lines', async () => {
  const { disk, audit } = onDisk(10)
  const large = { ...call('Txn'), error: 'x'.repeat(1 << 20) }
  for (let count = 0; count < 16; count++) audit.write(large)
  for (let count = 0; count < 3; count++) expect(() => audit.write(call('Put'))).toThrow('full')
  await until('it has failed', () => disk.messages.length === 2)
  disk.room = Infinity
  await drained(audit)
  audit.write(call('Compact'))
  await audit[Symbol.asyncDispose]()
  expect(summarize(disk.text)).toEqual([...Array<string>(16).fill('Txn'), 3, 'Compact'])
  expect(disk.text).toMatch(/^{"ts":"1970-01-01T00:00:00.000Z","member":"a","method":"Txn",/)
  expect(disk.messages).toEqual([
    'the audit log queue is full; dropping records {}',
    'cannot write the audit log; buffering records {"error":"ENOSPC"}',
    'audit log writes resumed {}',
  ])
})

test('rewrites a partially written line after the log file is truncated', async () => {
  const { disk, audit } = onDisk(10)
  audit.write(call('Put'))
  await until('it has failed', () => disk.messages.length === 1)
  Object.assign(disk, { text: '', room: Infinity })
  await audit[Symbol.asyncDispose]()
  expect(summarize(disk.text)).toEqual(['Put'])
})

test('shuts down and reports the dropped lines if the disk stays full', async () => {
  const { disk, audit } = onDisk(0)
  for (const method of ['Put', 'Txn']) audit.write(call(method))
  await audit[Symbol.asyncDispose]()
  expect(disk.messages.at(-1)).toBe('shutting down with unwritten audit records {"lost":2}')
})

test('supports log rotation by renaming or truncating the file', async () => {
  const { path, audit } = await inFile('rotated')
  for (const [method, rotate] of [
    ['Put', () => rename(path, `${path}.1`)],
    ['Txn', () => truncate(path)],
  ] as const) {
    audit.write(call(method))
    await drained(audit)
    await rotate()
  }
  audit.write(call('Compact'))
  await audit[Symbol.asyncDispose]()
  expect(summarize(await readFile(`${path}.1`, 'utf8'))).toEqual(['Put'])
  expect(summarize(await readFile(path, 'utf8'))).toEqual(['Compact'])
  // Windows has no permission bits.
  expect((await stat(path)).mode & 0o777).toBe(process.platform === 'win32' ? 0o666 : 0o600)
})

test('appends a newline if the existing file ends with a partial line', async () => {
  await writeFile(join(directory, 'torn'), '{"ts":')
  const { path, audit } = await inFile('torn')
  audit.write(call('Put'))
  await audit[Symbol.asyncDispose]()
  expect(await readFile(path, 'utf8')).toMatch(/^{"ts":\n{.*}\n$/)
})

test('buffers lines without blocking until a named pipe has a reader', async ({ skip }) => {
  skip(process.platform === 'win32', 'Windows has no FIFOs')
  execFileSync('mkfifo', [join(directory, 'pipe')])
  const messages: string[] = []
  const { path, audit } = await inFile('pipe', messages)
  for (let count = 0; count < 2_000; count++) audit.write(call('Put'))
  await until('it has failed', () => messages.some((message) => message.includes('ENXIO')))
  await using reader = await open(path)
  const [text] = await Promise.all([reader.readFile('utf8'), audit[Symbol.asyncDispose]()])
  expect(summarize(text)).toHaveLength(2_000)
})

test('names the flag in the error for an unwritable file', async () => {
  await expect(inFile('missing/audit')).rejects.toThrow(/^--audit-log-path: ENOENT.*missing/)
})

test('opens the audit log even if the disk is full', async () => {
  await using torn = await open(join(directory, 'full'), 'w')
  await torn.write('{"ts":')
  const write = vi
    .spyOn(Object.getPrototypeOf(torn) as typeof torn, 'write')
    .mockRejectedValue(Object.assign(new Error('ENOSPC'), { code: 'ENOSPC' }))
  onTestFinished(() => write.mockRestore())
  const messages: string[] = []
  const { path, audit } = await inFile('full', messages)
  audit.write(call('Put'))
  await until(() => messages.some((message) => message.includes('ENOSPC')))
  write.mockRestore()
  await audit[Symbol.asyncDispose]()
  expect(await readFile(path, 'utf8')).toMatch(/^{"ts":\n{.*}\n$/)
})
