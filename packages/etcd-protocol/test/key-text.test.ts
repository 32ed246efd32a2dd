import { expect, onTestFinished, test, vi } from 'vitest'
import { formatKey, unescapeKey } from '../src/key-text.ts'

test.each([
  ['a"\\', String.raw`a"\\`],
  ['\0\n \u007F', String.raw`\x00\x0a \x7f`],
  ['ж€😀\u00A0\u202E', String.raw`ж€😀\xc2\xa0\xe2\x80\xae`],
  [Uint8Array.of(0xff, 0xc3, 0x41), String.raw`\xff\xc3A`],
  // Invalid UTF-8: an overlong encoding, followed by a lone surrogate.
  [Uint8Array.of(0xe0, 0x80, 0x80, 0xed, 0xa0, 0x80), String.raw`\xe0\x80\x80\xed\xa0\x80`],
])('formats key %j as %s', (key, text) => {
  expect(formatKey(key)).toBe(text)
  expect([...unescapeKey(text)]).toEqual([...Buffer.from(key)])
})

test('keeps a backslash that does not start an escape sequence', () => {
  expect(formatKey(unescapeKey('a\\b\\x4\\'))).toBe('a\\\\b\\\\x4\\\\')
})

test('formats a binary key without allocating a buffer per byte', () => {
  const from = vi.spyOn(Buffer, 'from')
  onTestFinished(() => from.mockRestore())
  formatKey(Uint8Array.from({ length: 256 }, (_, byte) => byte))
  expect(from).toHaveBeenCalledTimes(1)
})
