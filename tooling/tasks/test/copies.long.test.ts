import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { findCopyHazards } from '../copies.js'

const LOWER = `export class Plain {}
export class Branded { static { brandClass(this, 'Branded') } }`

function check(upper: string, exemptions: string[] = []): string[] {
  const directory = mkdtempSync(join(tmpdir(), 'coracle-copies-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  for (const [name, code] of Object.entries({ lower: LOWER, upper })) {
    mkdirSync(join(directory, name, 'src'), { recursive: true })
    writeFileSync(join(directory, name, 'src/index.ts'), code)
  }
  return findCopyHazards(directory, ['lower', 'upper'], (name) =>
    name === 'upper' ? exemptions : [],
  )
}

test.each([
  ['x instanceof lower.Plain', 'Plain'],
  ['class Sub extends Branded {}; x instanceof Sub', 'Sub'],
  ['class Own { #a; has(x) { return #a in x } }', 'Own'],
  ['export let next = 0', 'next'],
  ['const open = new Set<string>()', 'open'],
  ["const KEY = Symbol('key')", 'KEY'],
  ['class Own { static count = 0 }', 'count'],
])('reports `%s` unless it is exempt', (code, name) => {
  expect(check(code)).toEqual([expect.stringContaining(` ${name}`)])
  expect(check(code, [name])).toEqual([])
})

test.each([
  'x instanceof Branded || x instanceof Error',
  "const KEY = Symbol.for('key')",
  'const CODES = new Set([1, 2])',
  'function f() { let next = new Map() }',
])('accepts `%s`', (code) => {
  expect(check(code)).toEqual([])
})

test('reports an exemption that is no longer needed', () => {
  expect(check('', ['old'])).toEqual([expect.stringContaining('exemption for old')])
})
