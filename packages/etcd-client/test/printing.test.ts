import { inspect } from 'node:util'
import { expect, test } from 'vitest'
import { pairOf } from '../src/kv/pair.ts'

const printed = (value: Uint8Array): string =>
  inspect(pairOf({ key: Buffer.from('mode'), value, mod_revision: 3 }), { breakLength: Infinity })

test('a pair is printed with its text, and with bytes only where they are no UTF-8', () => {
  expect(printed(Buffer.from('fast'))).toBe(
    "{ keyText: 'mode', text: 'fast', createRevision: 0, modRevision: 3, version: 0, lease: 0n }",
  )
  expect(printed(Uint8Array.of(0xff))).toContain("keyText: 'mode', value: Uint8Array(1) [ 255 ],")
})
