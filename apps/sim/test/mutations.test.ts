import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, test } from 'vitest'
import { mutations } from '../src/mutant.ts'
import { nameIn, withRows } from '../src/mutation-table.ts'

const root = fileURLToPath(new URL('../../..', import.meta.url))
const all = await mutations()

describe('mutations', () => {
  test('every bug category has at least one mutation', () => {
    const groups = new Set(all.map(({ name }) => name.split('.')[0]))
    for (let group = 1; group <= 12; group += 1) expect(groups).toContain(`T${group}`)
    expect(all.length).toBeGreaterThanOrEqual(25)
  })

  test('mutations.md lists all mutations, sorted by ID', async () => {
    const page = await readFile(join(root, 'apps/sim/mutations.md'), 'utf8')
    const rows = page.split('\n').filter((line) => /^\| [A-Z]\d/.test(line))
    expect(rows.map(nameIn), 'pnpm mutations NAME --table apps/sim/mutations.md').toEqual(
      all.map(({ name }) => name),
    )
  })

  test('the results table shows the violated invariant but not the failing seed', () => {
    const mutation = all[0]!
    const found = { seed: 7, rule: 'liveness' }
    const page = withRows('', [{ mutation, found, seeds: 7, seconds: 1 }], [mutation.name])
    expect(page).toContain(` | ${mutation.origin} | liveness |\n`)
  })
})
