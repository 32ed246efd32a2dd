import { expect, test } from 'vitest'
import { goQuoted, printable } from '../../src/base/text/escapes.ts'
import { splitCommand } from '../../src/base/arguments/split-command.ts'

test.each([
  ['grün 🙂 "\\', 'grün 🙂 "\\', String.raw`"grün 🙂 \"\\"`],
  ['\n\t\r\0', '\n\t\\x0d\\x00', String.raw`"\n\t\r\x00"`],
  ['\u009b\u202e', String.raw`\xc2\x9b\xe2\x80\xae`, String.raw`"\u009b\u202e"`],
  [Uint8Array.of(0xff, 0xc3, 0x41), String.raw`\xff\xc3A`, String.raw`"\xff\xc3A"`],
])('bytes for a terminal, and as Go quotes them: %#', (bytes, shown, quoted) => {
  expect([printable(bytes), goQuoted(bytes)]).toEqual([shown, quoted])
})

test.each([
  ['get put', 'get'],
  ['--endpoints a -w json get k', 'get'],
  ['--endpoints=a --hex get k', 'get'],
  ['-wjson status', 'status'],
  ['--name get', ''],
  ['--force-new-cluster -data-dir member', ''],
])('the command of %s is "%s"', (line, word) => {
  expect(splitCommand(line.split(' ')).word).toBe(word)
})
