import { stateMachineConformance } from '@coracle/raft-core/conformance'
import { LONG } from '@coracle/tooling-vitest/long'
import { describe, expect, test, vi } from 'vitest'
import { type Counter, counter } from '../src/counter.ts'

test('the program exits, and all three counters agree', LONG, async () => {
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

describe('counter state machine conformance', () => {
  stateMachineConformance({
    test,
    create: counter,
    commands: Array.from({ length: 20 }, (_, at) => Uint8Array.of(at + 1)),
    unknownCommands: [Uint8Array.of(1, 2)],
    observe: (machine) => (machine as Counter).count,
  })
})
