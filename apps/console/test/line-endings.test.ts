import { expect, test } from 'vitest'
import { applyEdit } from '../src/keys/line-endings.ts'

/** `|` is the caret in the textarea after the edit. */
test.each([
  ['typing', 'a\r\nb\nc\rd', 'a\nb\ncx|\nd', 'x', 'a\r\nb\ncx\rd'],
  ['a typed line break', 'a\r\nb\n', 'a\nb\n|\n', '', 'a\r\nb\r\n\n'],
  ['deleting one of two line breaks', 'a\r\n\nb', 'a|\nb', '', 'a\nb'],
  ['pasting over the same lines', 'a\nb\n', 'a\nb\n|', 'a\r\nb\r', 'a\r\nb\r'],
  ['pasting between lines', 'a\r\nb\r\n', 'a\nb\n|b\n', 'b\n', 'a\r\nb\nb\r\n'],
])('%s keeps the other line endings', (_, text, shown, inserted, expected) => {
  const textarea = { value: shown.replace('|', ''), selectionEnd: shown.indexOf('|') }
  expect(applyEdit(text, textarea, { inserted, newline: '\r\n' })).toBe(expected)
})
