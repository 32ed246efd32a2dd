import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { openLog } from '../src/base/log/log.ts'

function directory(): string {
  const path = mkdtempSync(join(tmpdir(), 'coracle-log-'))
  onTestFinished(() => rmSync(path, { recursive: true, force: true }))
  return path
}

test('the log is written to every output, and appended to existing files', async () => {
  const [a, b] = ['a.log', 'b.log'].map((name) => join(directory(), name)) as [string, string]
  for (const msg of ['first', 'second']) {
    const { log, flush } = openLog({ level: 'info', format: 'json', outputs: [a, b, a] })
    log.info(msg)
    log.debug('not this')
    flush()
  }
  const messages = (path: string): string[] =>
    [...readFileSync(path, 'utf8').matchAll(/"msg":"(\w+)"/g)].map(([, msg = '']) => msg)
  // Another thread may still be writing a line when the log is flushed.
  for (const path of [a, b]) await expect.poll(() => messages(path)).toEqual(['first', 'second'])
})

test('an unwritable log output is an error in one line', () => {
  const outputs = [join(directory(), 'no', 'such.log')]
  expect(() => openLog({ level: 'info', format: 'json', outputs })).toThrow(
    /^--log-outputs: ENOENT/,
  )
})
