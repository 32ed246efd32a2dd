import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { stateMachineConformance } from '@coracle/raft-core/conformance'
import { describe, expect, test, vi } from 'vitest'
import { type Counter, counter } from '../src/counter.ts'

const source = (path: string): string =>
  readFileSync(fileURLToPath(new URL(path, import.meta.url)), 'utf8')

test('the program exits, and all three counters agree', async () => {
  const lines: string[] = []
  const log = vi.spyOn(console, 'log').mockImplementation((line: string) => lines.push(line))
  await import('../src/main.ts')
  log.mockRestore()
  expect(lines.slice(0, 3).map((line) => line.replace(/\d+$/, 'N'))).toEqual([
    'a: the counter is 1, as of entry N',
    'b: the counter is 2, as of entry N',
    'c: the counter is 3, as of entry N',
  ])
  expect(lines.slice(3).map((line) => line.replace(/ a \w+,/, ''))).toEqual([
    'a, holds 3',
    'b, holds 3',
    'c, holds 3',
  ])
})

test('the excerpt in the manual matches the source', () => {
  const [, excerpt = 'none'] =
    /```ts\n(.*?)\n```/s.exec(source('../../docs/start/choosing.md')) ?? []
  for (const line of excerpt.split('\n')) expect(source('../src/main.ts')).toContain(line)
})

describe('counter state machine conformance', () => {
  stateMachineConformance({
    test,
    create: counter,
    commands: Array.from({ length: 20 }, (_, at) => Uint8Array.of(at + 1)),
    unknownCommands: [Uint8Array.of(1, 2)],
    observe: (machine) => (machine as Counter).count,
  })
})
