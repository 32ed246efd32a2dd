import type { Model } from '@coracle/linearizability'
import type { Command } from '@coracle/raft-core'
import { simulate, type TestedMachine, type Workload } from '../src/index.ts'

/** A counter. Each command returns its previous value. */
export class Counter implements TestedMachine<'increase' | 'read', number> {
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

export const workloadOf = (open: () => Counter): Workload<'increase' | 'read', number> => ({
  open,
  draw: (random, load) => (random.chance(load.reads) ? 'read' : 'increase'),
  isRead: (input) => input === 'read',
  encode: () => new Uint8Array(0),
  model: counting,
})

/** Returns the first failing seed and the violated invariant, or null. */
export async function firstViolation(
  workload: Workload<'increase' | 'read', number>,
): Promise<{ seed: number; property: string } | null> {
  for (let seed = 1; seed <= 5; seed++) {
    const { violation } = await simulate({ seed, workload, traceLines: 0 })
    if (violation !== null) return { seed, property: violation.property }
  }
  return null
}
