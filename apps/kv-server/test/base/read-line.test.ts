/** Tests reading lines from stdin with different encodings and line endings. */
import { Readable } from 'node:stream'
import { setImmediate } from 'node:timers/promises'
import { expect, onTestFinished, test, vi } from 'vitest'
import { promptPassword } from '../../src/base/terminal/password.ts'
import { readLine } from '../../src/base/terminal/read-line.ts'

/** Yields chunks separately, because streams coalesce chunks from the same event-loop iteration. */
async function* oneByOne(chunks: readonly Buffer[]): AsyncGenerator<Buffer> {
  for (const chunk of chunks) yield await setImmediate(chunk)
}

function mockStdin(chunks: readonly Buffer[]): void {
  const stdin = Readable.from(oneByOne(chunks), { objectMode: false })
  const spy = vi.spyOn(process, 'stdin', 'get').mockReturnValue(stdin as never)
  onTestFinished(() => spy.mockRestore())
}

async function linesOf(...chunks: Buffer[]): Promise<Buffer[]> {
  mockStdin(chunks)
  const lines: Buffer[] = []
  for (let line = await readLine(); line !== null; line = await readLine()) lines.push(line)
  return lines
}

/**
 * The last line tests UTF-16 alignment. Bytes from two adjacent characters look like a line feed
 * but must not end the line.
 */
const LINES = ['sécret', '', '\u0100\u0A05\u0100']
const WINDOWS = LINES.join('\r\n')

test.each([
  ['UTF-8', Buffer.from(`${LINES.join('\n')}\n`)],
  ['UTF-8 with a byte order mark', Buffer.from(`\uFEFF${WINDOWS}\r\n`)],
  ['UTF-16 with a byte order mark', Buffer.from(`\uFEFF${WINDOWS}\r\n`, 'utf16le')],
  ['big-endian UTF-16', Buffer.from(`\uFEFF${WINDOWS}`, 'utf16le').swap16()],
])('reads lines encoded as %s', async (_, bytes) => {
  expect((await linesOf(bytes)).map(String)).toEqual(LINES)
})

test('handles a UTF-16 line feed split across chunks', async () => {
  const bytes = Buffer.from('\uFEFFone\ntwo', 'utf16le')
  expect((await linesOf(bytes.subarray(0, 9), bytes.subarray(9))).map(String)).toEqual([
    'one',
    'two',
  ])
})

test('preserves invalid UTF-8 bytes, which keys may contain', async () => {
  const line = Buffer.from('put \u00FF\u00FE x', 'latin1')
  expect(await linesOf(line)).toEqual([line])
})

test.each([
  ['Latin-1', Buffer.from('sécret\n', 'latin1')],
  ['UTF-16 without a byte order mark', Buffer.from('secret\n', 'utf16le')],
])('rejects a password in %s', async (_, bytes) => {
  mockStdin([bytes])
  await expect(promptPassword('')).rejects.toThrow('password on standard input cannot be read')
})
