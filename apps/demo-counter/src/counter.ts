import { type Command, type StateMachine, UnknownCommandError } from '@coracle/raft-core'

/** A counter. The commands `increment` and `reset` return the new count. */
export interface Counter extends StateMachine<number> {
  readonly count: number
}

export function counter(): Counter {
  let count = 0

  function execute({ data }: Command): number {
    const type = new TextDecoder().decode(data)
    if (type === 'increment') return (count += 1)
    if (type === 'reset') return (count = 0)
    // A later release may know this command. Skipping it would make the counters differ.
    throw new UnknownCommandError(type)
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
