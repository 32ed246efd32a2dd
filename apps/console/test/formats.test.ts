import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { formatsOf, formatted, tokensOf } from '../src/keys/formats.ts'

const utf8 = (text: string): number[] => [...new TextEncoder().encode(text)]
const varint = (value: number): number[] =>
  value < 128 ? [value] : [128 + (value % 128), ...varint(Math.floor(value / 128))]

function field(number: number, ...parts: readonly (string | number[])[]): number[] {
  const bytes = parts.flatMap((part) => (typeof part === 'string' ? utf8(part) : part))
  return [...varint(8 * number + 2), ...varint(bytes.length), ...bytes]
}

test('shows field names for the type and metadata of a Kubernetes object', () => {
  const metadata = field(1, field(1, 'hi'), field(11, field(1, 'app'), field(2, 'shop')))
  const data = field(2, field(1, 'a name that has more than 32 bytes'), field(2, 'a=1\nb=2\n'))
  const value = [
    ...utf8('k8s\0'),
    ...field(1, field(1, 'v1'), field(2, 'ConfigMap')),
    ...field(2, metadata, data, field(3, [0xff, 0])),
  ]
  expect(formatted(Uint8Array.from(value))).toBe(String.raw`typeMeta {
  apiVersion: "v1"
  kind: "ConfigMap"
}
object {
  metadata {
    name: "hi"
    labels {
      key: "app"
      value: "shop"
    }
  }
  2 {
    1: "a name that has more than 32 bytes"
    2: "a=1\n"
      "b=2\n"
  }
  3: ff 00
}`)
})

test('decodes 64-bit integers and nested messages that look like text', () => {
  const value = [
    [8, ...Array<number>(9).fill(0xff), 1],
    [17, 1, 0, 0, 0, 0, 0, 0x20, 0],
    field(3, field(1, 'x'.repeat(40))),
  ]
  expect(formatted(Uint8Array.from(value.flat()))).toBe(
    `1: -1\n2: 9007199254740993\n3 {\n  1: "${'x'.repeat(40)}"\n}`,
  )
})

test.each([[[0, 0]], [[10, 5, 1]], [[8, 0x80]], [utf8('k8s\0')], [utf8('k8s:enc:aescbc:v1:\0')]])(
  'falls back to hex for invalid Protobuf %j',
  (bytes) => expect(formatsOf(Uint8Array.from(bytes))[0]).toBe('Hex'),
)

test('formats arbitrary bytes and limits the nesting depth', () => {
  let nested = [8, 1]
  for (let depth = 0; depth < 200; depth++) nested = field(1, nested)
  expect(formatted(Uint8Array.from(nested))).not.toContain(' '.repeat(70))
  const isShown = fc.property(
    fc.uint8Array({ minLength: 4, max: 40 }),
    (bytes) => formatted(bytes) !== '',
  )
  fc.assert(isShown, { seed: 1, numRuns: 1_000 })
})

test('treats a truncated string with escaped quotes as a single token', () => {
  const cut = JSON.stringify(JSON.stringify({ a: 'b', c: 'd' })).slice(0, -2)
  expect(tokensOf(`{"json": ${cut}`)).toEqual(['{', '"json":', ' ', cut, ''])
})
