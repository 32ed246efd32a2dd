import type { StateMachine } from '@coracle/raft-core'

/** A counter. Each command adds its first byte and returns the new count. */
export interface Counter extends StateMachine<number> {
  readonly count: number
}

export function counter(): Counter {
  let count = 0
  return {
    get count() {
      return count
    },

    // The state is in memory, so it is rebuilt from the snapshot and log after a restart.
    durableIndex: 0,

    apply: (commands) => commands.map(({ data }) => (count += data[0] ?? 0)),

    // The value is captured now and encoded when the snapshot is read.
    snapshot() {
      const taken = count
      return (async function* () {
        yield new TextEncoder().encode(String(taken))
      })()
    },

    async restore(chunks) {
      const decoder = new TextDecoder()
      let text = ''
      for await (const chunk of chunks) text += decoder.decode(chunk, { stream: true })
      count = Number(text)
    },
  }
}
