import { readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { FAULTS } from '../src/index.ts'
import { PROPERTIES } from '../src/properties/index.ts'

const read = (path: string): string => readFileSync(new URL(path, import.meta.url), 'utf8')
const page = read('../../../apps/docs/internals/simulation.md')

/** Returns the first column of the table under a heading. */
function firstCells(heading: string): readonly string[] {
  const section = page.split(`## ${heading}\n`)[1]?.split('\n## ')[0] ?? ''
  const rows = [...section.matchAll(/^\| ([^|]+) \|/gm)].map(([, cell = '']) => cell.trim())
  return rows.slice(1)
}

describe('simulation.md', () => {
  test('describes only faults that exist', () => {
    const listed = firstCells('Injected faults').flatMap((cell) => cell.split(', '))
    expect(listed).not.toEqual([])
    expect(FAULTS).toEqual(expect.arrayContaining(listed))
  })

  test('lists all invariants in order', () => {
    expect(page).toContain(`\n\n${PROPERTIES.map(({ name }) => `- ${name}\n`).join('')}\n`)
  })

  test('documents every violation that simulate() reports directly', () => {
    const source = read('../src/simulate.ts')
    const rules = [...source.matchAll(/violated\(\s*'([^']+)'/g)].map(([, name = '']) => name)
    expect(rules.length).toBeGreaterThan(2)
    for (const rule of rules) expect(page).toContain(`\`${rule}\``)
  })
})

describe('the README', () => {
  const readme = read('../README.md')

  test('stays within the length limit', () => {
    expect(readme.split('\n').length).toBeLessThanOrEqual(61)
  })

  test('uses the same custom component examples as the tests', () => {
    const tests = read('custom-parts.long.test.ts')
    for (const part of ['({ sync }) => memoryDisk({ sync })', '(world) => memoryNetwork(world)']) {
      expect(readme).toContain(part)
      expect(tests).toContain(part)
    }
  })
})
