import type { Command } from '@coracle/raft-core'
import { describe, expect, test } from 'vitest'
import { simulate } from '../src/index.ts'
import { Counter, firstViolation, workloadOf } from './counter.ts'

describe('a custom state machine', () => {
  test('fails the simulation if restoring a snapshot changes its state', async () => {
    class Forgetful extends Counter {
      override restored(count: number): number {
        return count > 0 ? count - 1 : 0
      }
    }
    expect(await firstViolation(workloadOf(() => new Forgetful()))).toMatchObject({
      property: 'state machine safety',
    })
  })

  test('fails the simulation if its results are not deterministic', async () => {
    let calls = 0
    class Random extends Counter {
      override apply(commands: readonly Command[]): readonly number[] {
        return super.apply(commands).map((count) => (++calls % 50 === 0 ? -1 : count))
      }
    }
    expect(await firstViolation(workloadOf(() => new Random()))).not.toBeNull()
  })

  test('fails the simulation if its state digest differs between nodes', async () => {
    class Drifting extends Counter {
      calls = 0

      override apply(commands: readonly Command[]): readonly number[] {
        this.calls += 1
        return super.apply(commands)
      }

      digest(): string {
        return `${this.calls}`
      }
    }
    expect(await firstViolation(workloadOf(() => new Drifting()))).toMatchObject({
      property: 'state machine safety',
    })
  })

  test('is rejected if durableIndex is not 0', async () => {
    class Durable extends Counter {
      override readonly durableIndex = 1 as 0
    }
    const workload = workloadOf(() => new Durable())
    await expect(simulate({ seed: 1, workload })).rejects.toThrow(TypeError)
  })
})
