import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { loadRedactionSecret } from '../../../src/member/config/redaction-secret.ts'

const SECRET = 'sixteen lettérs!'

function load(content: string | Uint8Array): Promise<string | undefined> {
  const directory = mkdtempSync(join(tmpdir(), 'coracle-secret-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  writeFileSync(join(directory, 'secret'), content)
  return loadRedactionSecret(join(directory, 'secret'))
}

test.each([
  ['UTF-8', `${SECRET}\n`],
  ['UTF-8 with a byte order mark', `\uFEFF${SECRET}\r\n`],
  ['UTF-16LE', Buffer.from(`\uFEFF${SECRET}\r\n`, 'utf16le')],
  ['UTF-16BE', Buffer.from(`\uFEFF${SECRET}\r\n`, 'utf16le').swap16()],
])('reads a redaction secret in %s', async (_, content) => {
  expect(await load(content)).toBe(SECRET)
})

test.each([
  ['Latin-1', Buffer.from(SECRET, 'latin1')],
  ['UTF-16 with a lone surrogate', Buffer.from(`\uFEFF${SECRET}\uD800`, 'utf16le')],
  ['UTF-16 without a byte order mark', Buffer.from('sixteen letters!', 'utf16le')],
])('rejects a redaction secret in %s', async (_, content) => {
  await expect(load(content)).rejects.toThrow(/^--log-redaction-secret-file: .*as UTF-8/)
})
