import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import pino from 'pino'
import { expect, onTestFinished, test, vi } from 'vitest'
import { openLog } from '../../src/base/log/log.ts'

function directory(): string {
  const path = mkdtempSync(join(tmpdir(), 'coracle-log-'))
  onTestFinished(() => rmSync(path, { recursive: true, force: true }))
  return path
}

test('the logger writes to every output and appends to existing files', async () => {
  const [a, b] = ['a.log', 'b.log'].map((name) => join(directory(), name)) as [string, string]
  using opened = vi.spyOn(pino, 'destination')
  for (const msg of ['first', 'second']) {
    const { log, settle, flush } = openLog({ level: 'info', format: 'json', outputs: [a, b, a] })
    log.info(msg)
    log.debug('not this')
    log.info('last')
    await settle()
    flush()
  }
  // A log stays open until the process exits, but Windows cannot delete an open file.
  for (const { value: stream } of opened.mock.results) {
    stream.end()
    await once(stream, 'close')
  }
  const messages = (path: string): string[] =>
    [...readFileSync(path, 'utf8').matchAll(/"msg":"(\w+)"/g)].map(([, msg = '']) => msg)
  for (const path of [a, b]) expect(messages(path)).toEqual(['first', 'last', 'second', 'last'])
})

test('the text format escapes control characters in messages and fields', async () => {
  const path = join(directory(), 'text.log')
  using opened = vi.spyOn(pino, 'destination')
  const { log, settle, flush } = openLog({ level: 'info', format: 'console', outputs: [path] })
  log.warn({ why: 'a\nb' }, 'c\x1b')
  await settle()
  flush()
  const stream = opened.mock.results[0]!.value
  stream.end()
  await once(stream, 'close')
  expect(readFileSync(path, 'utf8')).toContain('c\\x1b why=a\\x0ab\n')
})

test('reports an unwritable log output with a one-line error', () => {
  const outputs = [join(directory(), 'no', 'such.log')]
  expect(() => openLog({ level: 'info', format: 'json', outputs })).toThrow(
    /^--log-outputs: ENOENT/,
  )
})
