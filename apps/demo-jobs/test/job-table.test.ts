import { memoryStateDisk, type MemoryStateDisk } from '@coracle/raft-core'
import { durableStateMachineConformance } from '@coracle/raft-core/conformance'
import { describe, expect, test } from 'vitest'
import { JobTable } from '../src/job-table.ts'

const COMMANDS = ['a', 'b', 'c', 'd'].flatMap((worker, at) => [
  `add ${worker}1`,
  `add ${worker}2`,
  `take ${worker}`,
  `finish ${5 * at + 1}`,
  `finish ${5 * at + 1}`,
])

describe('job table durable state machine conformance', () => {
  durableStateMachineConformance<MemoryStateDisk, string | null>({
    test,
    createDisk: () => memoryStateDisk(),
    open: (disk) => new JobTable(disk.open()),
    crash: (disk) => disk.crash(),
    commands: COMMANDS.map((text) => new TextEncoder().encode(text)),
    unknownCommands: [new TextEncoder().encode('\0retry 1')],
    observe: (machine) => [...(machine as JobTable).jobs],
  })
})

test('a mistyped command in an existing log has no effect', () => {
  const table = new JobTable(memoryStateDisk().open())
  const commands = ['add oars', 'tkae alice', 'take'].map((line, at) => ({
    index: at + 1,
    term: 1,
    data: new TextEncoder().encode(line),
  }))
  expect(table.apply(commands)).toEqual(['1', null, null])
})
