import { randomBytes } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import { decrypt, encrypt } from '../src/archive/encryption.ts'
import { readKey } from '../src/archive/key.ts'
import { newDirectory } from './support.ts'

const KEY = Buffer.from('fbff00200a0d'.padEnd(62, '7e81') + '0a', 'hex')
const HEX = KEY.toString('hex')

async function keyOf(content: string | Buffer) {
  const path = join(await newDirectory(), 'key')
  await writeFile(path, content)
  return await readKey(path)
}

test.for<[string, string | Buffer]>([
  ['raw', KEY],
  ['in hexadecimal', `${HEX}\n`],
  [
    'in capitals, wrapped as by xxd',
    `${HEX.slice(0, 60)}\r\n${HEX.slice(60)}\r\n\r\n`.toUpperCase(),
  ],
  ['in base64', `${KEY.toString('base64')}\n`],
  ['in base64url', KEY.toString('base64url')],
  ['by Notepad', `\ufeff${HEX} \r\n`],
  ['by PowerShell', Buffer.from(`\ufeff${HEX}\r\n`, 'utf16le')],
])('parses a key file saved %s', async ([, content]) => {
  expect((await keyOf(content)).export()).toEqual(KEY)
})

test.for([
  '',
  HEX.slice(2),
  HEX.slice(32),
  'correct horse battery staple 123',
  'ein Paßwort mit 32 Bytes, genau',
])('rejects %j as a key', async (content) => {
  await expect(keyOf(content)).rejects.toThrow('is not a key')
})

test('decryption detects truncated and renamed files', async () => {
  const [key, content] = [await keyOf(HEX), randomBytes(2 << 16)]
  const file = await buffer(encrypt('a', [content], key))
  expect((await buffer(decrypt('a', [file], key))).equals(content)).toBe(true)
  await expect(buffer(decrypt('b', [file], key))).rejects.toMatchObject({ code: 'DAMAGED' })
  const cut = file.subarray(0, -16)
  await expect(buffer(decrypt('a', [cut], key))).rejects.toMatchObject({ code: 'DAMAGED' })
})
