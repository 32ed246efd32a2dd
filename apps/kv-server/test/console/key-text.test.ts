import { expect, test } from 'vitest'
import { formatStart } from '../../src/console/operations/key-text.ts'

test('the start of a text key consists of complete characters', () => {
  const key = Buffer.from('aé日😀')
  const starts = Array.from(key, (_, at) => formatStart(key.subarray(0, at + 1)))
  expect(starts.join(' ')).toBe('a a aé aé aé aé日 aé日 aé日 aé日 aé日😀')
})

test('the start of a key keeps binary data and the minimum length', () => {
  expect(formatStart(Uint8Array.of(0x80, 0xff))).toBe(String.raw`\x80\xff`)
  expect(formatStart(Uint8Array.of(0xe6, 0x97), 1)).toBe(String.raw`\xe6`)
})
