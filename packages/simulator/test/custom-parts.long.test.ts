/**
 * Runs full simulations with correct user-supplied components. Buggy components are covered by the
 * quick tests, because their simulations fail early.
 */
import { memoryDisk } from '@coracle/storage-memory'
import { memoryNetwork } from '@coracle/transport-memory'
import { describe, expect, test } from 'vitest'
import { simulate, type SimulateOptions } from '../src/index.ts'
import { Counter, firstViolation, workloadOf } from './counter.ts'

type Parts = Required<SimulateOptions>

describe('a custom state machine', () => {
  test('passes the simulation if it is implemented correctly', async () => {
    expect(await firstViolation(workloadOf(() => new Counter()))).toBeNull()
  })

  test('passes the simulation if it streams snapshots without copying its state', async () => {
    class Live extends Counter {
      override async *snapshot(): AsyncGenerator<Uint8Array> {
        yield new TextEncoder().encode(`${this.count}`)
      }
    }
    expect(await firstViolation(workloadOf(() => new Live()))).toBeNull()
  })
})

describe('a custom storage', () => {
  const storage: Parts['storage'] = ({ sync }) => memoryDisk({ sync })

  test('passes the simulation when backed by storage-memory', async () => {
    for (const seed of [1, 2])
      expect((await simulate({ seed, storage, traceLines: 0 })).violation).toBeNull()
  })

  test('is deterministic for a given seed', async () => {
    const first = await simulate({ seed: 4, storage })
    expect(await simulate({ seed: 4, storage })).toEqual(first)
    expect(first.tally.lives).toBeGreaterThan(first.plan.nodes)
  })
})

describe('a custom transport', () => {
  const transport: Parts['transport'] = (world) => memoryNetwork(world)

  test('passes the simulation when backed by transport-memory', async () => {
    for (const seed of [1, 2])
      expect((await simulate({ seed, transport, traceLines: 0 })).violation).toBeNull()
  })

  test('is deterministic for a given seed', async () => {
    const first = await simulate({ seed: 3, transport })
    expect(await simulate({ seed: 3, transport })).toEqual(first)
    expect(first.tally.messages).toBeGreaterThan(100)
  })
})
