import { memoryStateDisk, type MemoryStateDisk } from '@coracle/raft-core'
import { durableStateMachineConformance } from '@coracle/raft-core/conformance'
import { describe, test } from 'vitest'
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
    observe: (machine) => [...(machine as JobTable).jobs],
  })
})
