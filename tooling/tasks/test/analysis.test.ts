import { expect, test } from 'vitest'
import { parseAst } from 'vitest/node'
import { relatedFiles } from '../analysis/affected.js'
import { findUnreached } from '../analysis/branches.js'
import {
  formatResults,
  matchesRecord,
  originalCode,
  runWithRetry,
  sampleMutants,
} from '../analysis/mutants.js'
import { MUTATORS } from '../analysis/stryker-mutators.js'

const range = (first: number, last = first) => ({
  start: { line: first, column: 2 },
  end: { line: last, column: 7 },
})
const mutant = (line: number, status = 'Killed') => ({
  fileName: 'a.ts',
  location: range(line),
  mutatorName: 'EqualityOperator',
  original: 'a < b',
  replacement: 'a <= b',
  status,
})

test('the seed determines the sample of mutants, even if their lines move', () => {
  const sample = (seed: number, shift = 0, size = 10): number[] => {
    const all = Array.from({ length: 100 }, (_, line) => mutant(line + shift))
    return sampleMutants(all, size, seed).map((each: (typeof all)[0]) => all.indexOf(each))
  }
  expect(sample(1)).toHaveLength(10)
  expect(sample(1, 5)).toEqual(sample(1))
  expect(sample(2)).not.toEqual(sample(1))
  expect(sample(1, 0, Infinity)).toHaveLength(100)
})

test.each([
  ['await a(); b = 1', ['await a(); -> ;', 'await a() -> a()', 'b = 1 -> ;']],
  ['for (;;) a()', ['a() -> ;']],
  ['if (a) await b', ['await b -> b']],
  ['{ a() }', []],
  ['const a = await b()', []],
  ['class A extends B { constructor() { super(); a() } }', ['a() -> ;']],
])('the mutants that remove a statement or an await from `%s` are %j', (source, expected) => {
  const code = (node: { start?: number; end?: number }) =>
    node.end === undefined ? ';' : source.slice(node.start, node.end)
  function* mutantsIn(node: object, parent: object): Generator<string> {
    for (const mutator of MUTATORS)
      for (const replacement of mutator.mutate({ node, parent }))
        yield `${code(node)} -> ${code(replacement)}`
    for (const child of Object.values(node).flat()) if (child?.type) yield* mutantsIn(child, node)
  }
  expect([...mutantsIn(parseAst(source), {})]).toEqual(expected)
})

test('the mutation score counts uncovered mutants as missed, and omits equivalent mutants', () => {
  const statuses = ['Killed', 'Timeout', 'Survived', 'NoCoverage', 'Ignored']
  const output = formatResults(statuses.map((status, line) => mutant(line, status)))
  expect(output).toMatch(/^a.ts:2:3 timed out/)
  expect(output).toContain('a.ts:3:3 survived (EqualityOperator)\n  - a < b\n  + a <= b\n')
  expect(output).toContain('a.ts:4:3 not covered')
  expect(output).toContain('a.ts:5:3 equivalent')
  expect(output).toContain('score: 50 % (2 of 4)')
  expect(formatResults([])).toContain('score: none')
})

test('a mutant counts as timed out only if it also exceeds a longer limit', async () => {
  const slowRun = { status: 'Timeout', statusReason: undefined }
  const slowTest = { status: 'Killed', statusReason: 'Test timed out in 3000ms' }
  const endless = { status: 'Timeout', statusReason: 'Hit limit reached (101/100)' }
  const failed = { status: 'Killed', statusReason: 'expected 1 to be 2' }
  const survived = { status: 'Survived', statusReason: undefined }
  const mutants = [
    { attempts: [slowRun, survived], expected: 'Survived' },
    { attempts: [slowTest, survived], expected: 'Survived' },
    { attempts: [slowTest, failed], expected: 'Killed' },
    { attempts: [slowTest, slowTest], expected: 'Timeout' },
    { attempts: [endless, survived], expected: 'Timeout' },
    { attempts: [failed, survived], expected: 'Killed' },
  ]
  const factors: number[] = []
  await runWithRetry(mutants, (batch: typeof mutants, { factor }: { factor: number }) => {
    factors.push(factor)
    for (const each of batch) Object.assign(each, each.attempts.shift())
  })
  expect(mutants).toMatchObject(mutants.map(({ expected }) => ({ status: expected })))
  expect(factors[1]).toBeGreaterThan(factors[0]!)
})

test('a record of an equivalent mutant matches one replacement in one line of one file', () => {
  const record = { fileName: 'a.ts', line: 'a < b', original: 'a < b', replacement: 'a <= b' }
  const source = '  a < b\n  a < b || c'
  expect(matchesRecord(record, source, mutant(0))).toBe(true)
  expect(matchesRecord(record, source, { ...mutant(0), replacement: 'a >= b' })).toBe(false)
  expect(matchesRecord(record, source, { ...mutant(0), fileName: 'b.ts' })).toBe(false)
  expect(matchesRecord(record, source, mutant(1))).toBe(false)
})

test('the original code of a mutant can span lines', () => {
  expect(originalCode('  a < b;\n  c < d;', range(0))).toBe('a < b')
  expect(originalCode('  a < b;\n  c < d;', range(0, 1))).toBe('a < b;\n  c < d')
})

const SIM = 'apps/sim/test/a.long.test.ts'
const CHART = 'apps/kv-server/test/a.long.test.ts'
const DOCS = 'tooling/tasks/test/a.long.test.ts'
const SERVER = 'tooling/processes/src/products.ts'

test.each([
  ['packages/raft-core/src/index.ts', [SIM, DOCS, SERVER]],
  ['packages/raft-core/test/a.test.ts', []],
  ['apps/sim/src/main.ts', [SIM]],
  ['apps/kv-server/deploy/chart/values.yaml', [SIM, CHART, SERVER]],
  ['apps/docs/libraries/embedded-tutorial.md', [DOCS]],
  ['apps/docs/internals/testing.md', []],
  ['.ci/nightly', [DOCS]],
])('a change to %s also affects %j', (file, others) => {
  expect(relatedFiles([file], [SIM, CHART, DOCS])).toEqual([file, ...others])
})

test('a change to the lock file affects all long tests', () => {
  expect(relatedFiles(['pnpm-lock.yaml'], [SIM, CHART])).toEqual([SIM, CHART])
})

test('code is unreached if no bundle reached it, and an unreached function is listed once', () => {
  const copy = (counts: number[]) => ({
    fnMap: { 0: { decl: range(10), loc: range(10, 20) } },
    f: { 0: 0 },
    branchMap: [1, 11].map((line) => ({ type: 'if', loc: range(line), locations: [{}, {}] })),
    b: [counts, [0, 0]],
  })
  const unreachedFunction = { kind: 'function', line: 10, column: 2 }
  expect(findUnreached([copy([3, 0])])).toEqual({
    total: 5,
    reached: 1,
    unreached: [{ kind: 'else', line: 1, column: 2 }, unreachedFunction],
  })
  expect(findUnreached([copy([3, 0]), copy([0, 1])]).unreached).toEqual([unreachedFunction])
})
