import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'

const read = (path: string): string =>
  readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8')

const find = (text: string, pattern: RegExp): string[] =>
  Array.from(text.matchAll(pattern), ([, code]) => code!)

test('the manual has a cause and a next step for exactly the warning codes that exist', () => {
  const sources = [
    'packages/raft-core/src/warnings/warning-codes.ts',
    'packages/etcd-client/src/warnings.ts',
  ]
  const declared = new Set(sources.flatMap((path) => find(read(path), /'([A-Z_]+)'/g)))
  const sections = read('apps/docs/reference/errors.md').split('\n## ')
  const table = sections.find((section) => section.startsWith('Warnings'))!
  const documented = find(table, /^\| `([A-Z_]+)` \| [^|]+ \| [^|]+ \|$/gm)
  expect(documented.toSorted()).toEqual([...declared].toSorted())
})
