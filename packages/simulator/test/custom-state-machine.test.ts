import type { Model } from '@coracle/linearizability'
import type { Command } from '@coracle/raft-core'
import { describe, expect, test } from 'vitest'
import { simulate, type TestedMachine, type Workload } from '../src/index.ts'

/** A counter. Each command returns its previous value. */
class Counter implements TestedMachine<'increase' | 'read', number> {
  readonly durableIndex = 0
  count = 0

  apply(commands: readonly Command[]): readonly number[] {
    return commands.map(() => this.count++)
  }

  query(): number {
    return this.count
  }

  async *#chunks(count: number): AsyncGenerator<Uint8Array> {
    yield new TextEncoder().encode(`${count}`)
  }

  snapshot(): AsyncIterable<Uint8Array> {
    return this.#chunks(this.count)
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    let text = ''
    for await (const chunk of chunks) text += new TextDecoder().decode(chunk)
    this.count = this.restored(Number(text))
  }

  restored(count: number): number {
    return count
  }
}

const counting: Model<number, 'increase' | 'read', number> = {
  initial: 0,
  step: (state, input, output) =>
    output === undefined || output === state
      ? { state: input === 'increase' ? state + 1 : state }
      : null,
  identify: (state) => `${state}`,
}

const workloadOf = (open: () => Counter): Workload<'increase' | 'read', number> => ({
  open,
  draw: (random, load) => (random.chance(load.reads) ? 'read' : 'increase'),
  isRead: (input) => input === 'read',
  encode: () => new Uint8Array(0),
  model: counting,
})

/** The first seed that violates an invariant, and which; null if none does. */
async function firstViolation(
  workload: Workload<'increase' | 'read', number>,
): Promise<{ seed: number; property: string } | null> {
  for (let seed = 1; seed <= 5; seed++) {
    const { violation } = await simulate({ seed, workload, traceLines: 0 })
    if (violation !== null) return { seed, property: violation.property }
  }
  return null
}

describe('a custom state machine', () => {
  test('passes if it is correct', async () => {
    expect(await firstViolation(workloadOf(() => new Counter()))).toBeNull()
  })

  test('passes with a generator that reads the current state for its snapshot', async () => {
    class Live extends Counter {
      override async *snapshot(): AsyncGenerator<Uint8Array> {
        yield new TextEncoder().encode(`${this.count}`)
      }
    }
    expect(await firstViolation(workloadOf(() => new Live()))).toBeNull()
  })

  test('fails if it restores a different state than it saved', async () => {
    class Forgetful extends Counter {
      override restored(count: number): number {
        return count > 0 ? count - 1 : 0
      }
    }
    expect(await firstViolation(workloadOf(() => new Forgetful()))).toMatchObject({
      property: 'state machine safety',
    })
  })

  test('fails if its results are not deterministic', async () => {
    let calls = 0
    class Random extends Counter {
      override apply(commands: readonly Command[]): readonly number[] {
        return super.apply(commands).map((count) => (++calls % 50 === 0 ? -1 : count))
      }
    }
    expect(await firstViolation(workloadOf(() => new Random()))).not.toBeNull()
  })

  test('fails by its digest if its state diverges', async () => {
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

  test('is rejected unless it is in memory', async () => {
    class Durable extends Counter {
      override readonly durableIndex = 1 as 0
    }
    const workload = workloadOf(() => new Durable())
    await expect(simulate({ seed: 1, workload })).rejects.toThrow(TypeError)
  })
})
