import type { StateMachine } from '@coracle/raft-core'

/**
 * A state machine that issues sequence numbers starting at 1. Retried requests receive the same
 * number.
 */
export class SequenceMachine implements StateMachine<number> {
  readonly durableIndex = 0
  #calls: number[] = []

  get calls(): readonly number[] {
    return [...this.#calls]
  }

  apply(commands: readonly { readonly data: Uint8Array }[]): readonly number[] {
    return commands.map(({ data: [high = 0, low = 0] }) => {
      const call = 256 * high + low
      return this.#calls.indexOf(call) + 1 || this.#calls.push(call)
    })
  }

  async *snapshot(): AsyncGenerator<Uint8Array> {
    yield new TextEncoder().encode(JSON.stringify(this.#calls))
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    let json = ''
    for await (const chunk of chunks) json += new TextDecoder().decode(chunk)
    this.#calls = JSON.parse(json) as number[]
  }
}

export function encodeCall(call: number): Uint8Array {
  return Uint8Array.of(call >> 8, call)
}
