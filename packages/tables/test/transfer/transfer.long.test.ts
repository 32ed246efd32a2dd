/** Tests for `exportRows` and `importRows`. */
import { createReadStream } from 'node:fs'
import { PassThrough } from 'node:stream'
import { expect, test } from 'vitest'
import { z } from 'zod'
import { ImportError, queue, table } from '../../src/index.ts'
import { range, useServer } from '../support/server.ts'

const fixture = useServer()
const User = z.object({ mail: z.string() })
const TABLES = {
  any: table({ key: z.any() }),
  copy: table({ key: z.any() }),
  users: table({
    key: z.number(),
    schema: User,
    indexes: { byMail: { on: ['mail'], unique: true } },
  }),
  sessions: table({ expiresAt: 'until' }),
  jobs: queue(),
}

const user = (key: number, mail: unknown = `${key}@x`): string =>
  `${JSON.stringify({ key, value: { mail } })}\n`

async function collect(lines: AsyncIterable<string>): Promise<string[]> {
  const all: string[] = []
  for await (const line of lines) all.push(line)
  return all
}

async function failureOf(importing: Promise<number>): Promise<ImportError> {
  const error: unknown = await importing.catch((reason: unknown) => reason)
  expect(error).toBeInstanceOf(ImportError)
  return error as ImportError
}

test('export and import preserve all key and value types', async () => {
  const db = fixture.open(TABLES)
  const values = [
    null,
    'a\n"b"\\ 😀\u0085\u2028\u2029',
    [1e21, 0.1 + 0.2, 2 ** 60],
    { id: '12345678901234567890' },
  ]
  const keys = [-1.5, 7, '7', ['a b', 2]]
  await db.transaction(({ any }) => keys.forEach((key, at) => any.put(key, values[at])))
  const lines = await collect(db.exportRows('any'))
  expect(lines[0]).toBe('{"key":-1.5,"value":null}\n')
  expect(lines[1]).toContain(String.raw`\u0085\u2028\u2029`)
  const bytes = Array.from(Buffer.from(lines.join('')), (byte) => Uint8Array.of(byte))
  expect(await db.importRows('copy', bytes)).toBe(4)
  expect(await db.read(({ copy }) => copy.list())).toEqual(await db.read(({ any }) => any.list()))
})

test('importRows() handles a surrogate pair split across chunks', async () => {
  const db = fixture.open(TABLES)
  await db.importRows('any', '{"key":1,"value":"😀"}'.split(''))
  expect(await db.read(({ any }) => any.get(1))).toBe('😀')
})

test('importRows() reports the line number when an async convert function fails', async () => {
  const db = fixture.open(TABLES)
  const convert = async ({ id }: Record<string, unknown>) =>
    id === 2 ? await Promise.reject(new Error('no')) : { key: id, value: 0 }
  const error = await failureOf(db.importRows('any', ['{"id":1}\n{"id":2}'], { convert }))
  expect(error).toMatchObject({ line: 2, imported: 1, cause: { message: 'no' } })
})

test('an import updates indexes and applies backpressure to its source', async () => {
  const db = fixture.open(TABLES)
  let writtenAtEnd = 0
  async function* source(): AsyncGenerator<string> {
    for (const key of range(6)) yield user(key, `${key}`) + ' '.repeat(1 << 20) + '\n'
    writtenAtEnd = await db.read(({ users }) => users.count())
    yield* range(300).map((key) => user(6 + key))
  }
  expect(await db.importRows('users', source())).toBe(306)
  expect(writtenAtEnd).toBe(4)
  expect(await db.read(({ users }) => users.byMail.get('305@x'))).toMatchObject({ key: 305 })
})

test('importRows() accepts a byte order mark, CRLF, blank lines and a missing final newline', async () => {
  const db = fixture.open(TABLES)
  const text = '\uFEFF{"id":1,"mail":"a"}\r\n\r\n {"id":2,"mail":"b"}'
  const convert = ({ id, ...value }: Record<string, unknown>) => ({ key: id, value })
  expect(await db.importRows('users', [text], { convert })).toBe(2)
})

test.each<[string | Uint8Array, RegExp]>([
  ['{"key":', /not JSON.*one complete object/],
  [String.raw`{"key":1,"value":"a\\"b"}`, /COPY doubles backslashes/],
  ['[1]', /not a JSON object/],
  [Buffer.from('{"key":"ä"}', 'latin1'), /not UTF-8/],
  ['{"id":1}', /convert/],
  ['{"key":1,"value":{"mail":"a"},"note":2}', /only key and value/],
  ['{"key":true,"value":1}', /a key must be/],
  ['{"key":9007199254740993,"value":1}', /9007199254740993 would be rounded/],
  ['{"key":1,"value":["\\\\",12345678901234.567891]}', /567891 would be rounded/],
  ['{"key":9007199254740993e0,"value":1}', /993e0 would be rounded/],
  ['{"key":1,"value":90071992547409.93}', /409.93 would be rounded/],
  ['{"key":1,"value":1e-400}', /1e-400 would be rounded/],
  ['x'.repeat(33 << 20), /the line exceeds/],
  [user(900, 5), /users\[900]\.mail is invalid/],
  [user(900, '3@x'), /byMail/],
  [user(3, 'other'), /another row with the key 3/],
  [user(900, 'x'.repeat(2 << 20)), /maxRequestBytes/],
])('an import stops at an invalid line and can be resumed (case %$)', async (bad, why) => {
  const db = fixture.open(TABLES)
  const source = ['\n', ...range(40).map((key) => user(key)), bad, '\n', user(40)]
  const error = await failureOf(db.importRows('users', source))
  expect(error).toMatchObject({ line: 42, imported: 40 })
  expect(error.message).toMatch(why)
  expect(error.message).toMatch(
    /line 42: .*40 rows before that line and none after; to resume, pass fromLine: 42/,
  )
  expect(await db.read(({ users }) => users.count())).toBe(40)
  expect(await db.importRows('users', source, { fromLine: 43 })).toBe(1)
})

test('importRows() accepts doubles printed with up to 17 significant digits', async () => {
  const db = fixture.open(TABLES)
  const numbers = '[0.10000000000000001,5.684341886080802e-14,1.2345678901234568e+25,5e-324]'
  await db.importRows('any', [`{"key":1,"value":${numbers}}`])
  expect(await db.read(({ any }) => any.get(1))).toEqual(JSON.parse(numbers))
})

test('imports are idempotent and overwrite rows only with replace: true', async () => {
  const db = fixture.open(TABLES)
  for (const _ of range(2)) expect(await db.importRows('users', [user(1), user(2)])).toBe(2)
  expect(await failureOf(db.importRows('users', [user(2, 'new')]))).toMatchObject({ line: 1 })
  await db.importRows('users', [user(2, 'new')], { replace: true })
  expect(await db.read(({ users }) => users.get(2))).toEqual({ mail: 'new' })
})

test('importRows() rejects an oversized line and closes the input stream', async () => {
  const db = fixture.open(TABLES)
  let isClosed = false
  function* endless(): Generator<Uint8Array> {
    try {
      for (;;) yield Buffer.alloc(1 << 20, 'x')
    } finally {
      isClosed = true
    }
  }
  expect((await failureOf(db.importRows('any', endless()))).message).toMatch(
    /line 1: the line exceeds/,
  )
  expect(isClosed).toBe(true)
})

test('a stalled import stops on abort, source error or database close', async () => {
  const db = fixture.open(TABLES)
  const stop = new AbortController()
  const aborted = db.importRows('users', new PassThrough(), { signal: stop.signal })
  stop.abort('enough')
  await expect(aborted).rejects.toBe('enough')
  const broken = failureOf(db.importRows('users', new PassThrough().destroy(new Error('gone'))))
  expect((await broken).cause).toMatchObject({ message: 'gone' })
  const closed = failureOf(db.importRows('users', new PassThrough()))
  await db.close()
  expect(await closed).toMatchObject({ line: 1, imported: 0, cause: { code: 'CLOSED' } })
})

test('exportRows() returns a consistent snapshot and omits expired rows', async () => {
  const db = fixture.open(TABLES)
  const lines = range(30).map((key) => user(key))
  await db.importRows('users', lines)
  const exported: string[] = []
  for await (const line of db.exportRows('users'))
    if (exported.push(line) === 1) await db.transaction(({ users }) => users.delete(29))
  expect(exported).toEqual(lines)
  await db.transaction(({ sessions }) => {
    sessions.put('old', { until: Date.UTC(2000, 0) })
    sessions.put('new', {})
  })
  expect(await collect(db.exportRows('sessions'))).toEqual(['{"key":"new","value":{}}\n'])
})

test.each(['TIMEOUT', 'CLOSED'])('an interrupted export throws %s', async (code) => {
  const db = fixture.open(TABLES)
  await db.importRows(
    'users',
    range(30).map((key) => user(key)),
  )
  const lines = db.exportRows('users')[Symbol.asyncIterator]()
  await lines.next()
  if (code === 'CLOSED') await db.close()
  else await fixture.etcd.compact((await fixture.etcd.put('other', '')).revision)
  await expect(collect({ [Symbol.asyncIterator]: () => lines })).rejects.toMatchObject({ code })
})

test('invalid import and export arguments cause descriptive errors', async () => {
  const db = fixture.open(TABLES)
  expect(() => db.exportRows('jobs' as never)).toThrow('jobs is not a table')
  await expect(db.importRows('any', 'rows.jsonl')).rejects.toThrow('createReadStream')
  await expect(db.importRows('any', [], { fromLine: 0 })).rejects.toThrow('fromLine')
  await expect(db.transaction(() => db.importRows('any', []))).rejects.toThrow('cannot be nested')
  await expect(db.read(() => db.exportRows('any'))).rejects.toThrow('cannot be nested')
})

test.each(['', '.missing'])('a rejected import closes its file stream (%j)', async (suffix) => {
  const [db, closedDb] = [fixture.open(TABLES), fixture.open(TABLES)]
  await closedDb.close()
  for (const [target, name, options, message] of [
    [db, 'jobs', {}, 'not a table'],
    [db, 'any', { fromLine: 0 }, 'fromLine'],
    [closedDb, 'any', {}, 'closed'],
  ] as const) {
    const stream = createReadStream(import.meta.filename + suffix)
    const closed = new Promise<void>((resolve) => stream.on('close', resolve))
    await expect(target.importRows(name as never, stream, options)).rejects.toThrow(message)
    expect(stream.destroyed).toBe(true)
    await closed
  }
})

test('a rejected import leaves another kind of stream unread', async () => {
  const db = fixture.open(TABLES)
  const stream = new PassThrough().end(user(1))
  await expect(db.importRows('users', stream, { fromLine: 0 })).rejects.toThrow('fromLine')
  expect(await db.importRows('users', stream)).toBe(1)
})
