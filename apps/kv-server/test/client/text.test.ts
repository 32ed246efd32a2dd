import { expect, test } from 'vitest'
import { formatGoDuration } from '../../src/base/text/duration.ts'
import { formatDecimalBytes } from '../../src/base/text/units.ts'
import { goQuoted, parseGoQuoted, printable } from '../../src/base/text/escapes.ts'
import { splitCommand } from '../../src/base/arguments/split-command.ts'

test.each([
  ['grün 🙂 "\\', 'grün 🙂 "\\', String.raw`"grün 🙂 \"\\"`],
  ['\n\t\r\0', '\n\t\\x0d\\x00', String.raw`"\n\t\r\x00"`],
  ['\u009b\u202e', String.raw`\xc2\x9b\xe2\x80\xae`, String.raw`"\u009b\u202e"`],
  [Uint8Array.of(0xff, 0xc3, 0x41), String.raw`\xff\xc3A`, String.raw`"\xff\xc3A"`],
])('escapes bytes for terminals and Go string literals: %#', (bytes, shown, quoted) => {
  expect([printable(bytes), goQuoted(bytes)]).toEqual([shown, quoted])
  expect(parseGoQuoted(Buffer.from(quoted).toString('latin1'))).toEqual(Buffer.from(bytes))
})

test('formats sizes and durations as Go does', () => {
  expect([0, 999, 1_000, 9_960, 20_480, 21_500, 2 ** 31].map(formatDecimalBytes).join()).toBe(
    '0 B,999 B,1.0 kB,10 kB,20 kB,22 kB,2.1 GB',
  )
  expect([0.5, 1.234_567, 1_500, 61_000, 3_600_500].map(formatGoDuration).join()).toBe(
    '500µs,1.234567ms,1.5s,1m1s,1h0m0.5s',
  )
})

test.each([
  ['get put', 'get'],
  ['--endpoints a -w json get k', 'get'],
  ['--endpoints=a --hex get k', 'get'],
  ['-wjson status', 'status'],
  ['--name get', ''],
  ['--force-new-cluster -data-dir member', ''],
])('finds the command name in "%s" (expected: "%s")', (line, word) => {
  expect(splitCommand(line.split(' ')).word).toBe(word)
})
