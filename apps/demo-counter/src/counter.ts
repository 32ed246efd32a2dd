import { type Command, type StateMachine, UnknownCommandError } from '@coracle/raft-core'

/** A counter. Each command is one byte, which it adds. It returns the new count. */
export interface Counter extends StateMachine<number> {
  readonly count: number
}

export function counter(): Counter {
  let count = 0

  function execute({ data }: Command): number {
    // A later release may know a longer command. Skipping it would make the counters differ.
    if (data.length > 1) throw new UnknownCommandError(data[0])
    return (count += data[0] ?? 0)
  }

  return {
    get count() {
      return count
    },

    // The state is in memory, so it is rebuilt from the snapshot and log after a restart.
    durableIndex: 0,

    apply: (commands) => commands.map(execute),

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
