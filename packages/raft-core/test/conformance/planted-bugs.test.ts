import { describe, expect, test } from 'vitest'
import { collect, type TestFunction } from '../../src/conformance/check.ts'
import { stateMachineConformance } from '../../src/conformance/index.ts'
import { pause } from '../../src/conformance/transport-cluster.ts'
import { type Command, type StateMachine, UnknownCommandError } from '../../src/index.ts'
import { read, text } from '../support/messages.ts'

interface Database {
  index: number
  rows: string[]
}

/** A test state machine that inserts one row per command. Its database survives restarts. */
class Table implements StateMachine {
  readonly database: Database

  constructor(database: Database) {
    this.database = database
  }

  get durableIndex(): number {
    return this.database.index
  }

  async apply(commands: readonly Command[]): Promise<unknown[]> {
    return commands.map((command) => this.insert(command))
  }

  insert({ index, data }: Command): unknown {
    if (read(data).startsWith('delete')) throw new UnknownCommandError('delete')
    this.database.index = index
    return this.database.rows.push(read(data))
  }

  async *snapshot(): AsyncGenerator<Uint8Array> {
    yield text(JSON.stringify(this.database))
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    Object.assign(this.database, JSON.parse(read(await collect(chunks))))
  }
}

function register(test: TestFunction, Machine: typeof Table): void {
  stateMachineConformance({
    test,
    create: () => new Machine({ index: 0, rows: [] }),
    reopen: (machine) => new Machine((machine as Table).database),
    commands: Array.from({ length: 20 }, (_, at) => text(`row ${at}`)),
    unknownCommands: [text('delete 1')],
    observe: async (machine) => (machine as Table).database.rows,
  })
}

function reporting(durableIndex: (database: Database) => unknown): typeof Table {
  return class extends Table {
    override get durableIndex(): number {
      return durableIndex(this.database) as number
    }
  }
}

let counter = 0

test.each<[bug: string, title: string, error: RegExp, Machine: typeof Table]>([
  [
    'a result that is part of the state',
    'do not change an earlier result',
    /must return copies/,
    class extends Table {
      override insert(command: Command): unknown {
        super.insert(command)
        return this.database.rows
      }
    },
  ],
  [
    'a decoder that rejects every sample',
    'sample commands change the state',
    /no sample command has a visible effect/,
    class extends Table {
      override insert({ index }: Command): unknown {
        this.database.index = index
        return 'invalid'
      }
    },
  ],
  ['a durableIndex that is always 0', 'replaying', /has 2 items, and 1/, reporting(() => 0)],
  [
    'a durableIndex that counts commands',
    'replaying',
    /observed state/,
    reporting(({ rows }) => rows.length),
  ],
  [
    'a durableIndex that is one too high',
    'replaying',
    /from 0 to 3/,
    reporting(({ index }) => index && index + 1),
  ],
  [
    'a durableIndex that is a string',
    'replaying',
    /not the string/,
    reporting(({ index }) => index && String(index)),
  ],
  [
    'a durableIndex from the start of a batch',
    'replaying',
    /observed state/,
    class extends Table {
      override async apply(commands: readonly Command[]): Promise<unknown[]> {
        return super.apply(commands.map((command) => ({ ...command, index: commands[0]!.index })))
      }
    },
  ],
  [
    'rows that are lost in a restart',
    'three Raft nodes',
    /results on node/,
    class extends Table {
      constructor({ index }: Database) {
        super({ index, rows: [] })
      }
    },
  ],
  [
    'a restore that stores the index before the rows',
    'interrupted',
    /observed state/,
    class extends Table {
      override async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
        let json = ''
        for await (const chunk of chunks) {
          json += read(chunk)
          this.database.index = Number(/\d+/.exec(json))
        }
        Object.assign(this.database, JSON.parse(json))
      }
    },
  ],
  [
    'a wrapped generator that reads the state after a yield',
    'while later commands',
    /observed state/,
    class extends Table {
      override snapshot(): AsyncGenerator<Uint8Array> {
        return this.#generate()
      }

      async *#generate(): AsyncGenerator<Uint8Array> {
        yield text(' ')
        yield* super.snapshot()
      }
    },
  ],
  [
    'a read that begins just after snapshot() has returned',
    'captures the state',
    /includes a later command/,
    class extends Table {
      override snapshot(): AsyncGenerator<Uint8Array> {
        return this.#generate(Promise.resolve().then(() => JSON.stringify(this.database)))
      }

      async *#generate(reading: Promise<string>): AsyncGenerator<Uint8Array> {
        yield text(await reading)
      }
    },
  ],
  [
    'an asynchronous read that is faster than the next command',
    'captures the state',
    /includes a later command/,
    class extends Table {
      override async apply(commands: readonly Command[]): Promise<unknown[]> {
        await pause(0)
        return await super.apply(commands)
      }

      override snapshot(): AsyncGenerator<Uint8Array> {
        return this.#generate()
      }

      async *#generate(): AsyncGenerator<Uint8Array> {
        await pause(0)
        yield text(JSON.stringify(this.database))
      }
    },
  ],
  [
    'a prepared read that is kept after later commands',
    'an unused prepareSnapshot',
    /observed state/,
    class extends Table {
      #prepared: string | null = null

      prepareSnapshot(): undefined {
        this.#prepared ??= JSON.stringify(this.database)
      }

      override async *snapshot(): AsyncGenerator<Uint8Array> {
        const prepared = this.#prepared!
        this.#prepared = null
        yield text(prepared)
      }
    },
  ],
  [
    'an unknown command that is skipped',
    'an unknown command throws',
    /would diverge/,
    class extends Table {
      override insert(command: Command): unknown {
        return read(command.data).startsWith('row') ? super.insert(command) : 'error'
      }
    },
  ],
  [
    'an index that is stored before an unknown command throws',
    'does not pass an unknown',
    /from 0 to/,
    class extends Table {
      override insert(command: Command): unknown {
        this.database.index = command.index
        return super.insert(command)
      }
    },
  ],
  [
    'an ignored byteOffset',
    'a view',
    /observed state/,
    class extends Table {
      override insert(command: Command): unknown {
        return super.insert({ ...command, data: new Uint8Array(command.data.buffer) })
      }
    },
  ],
  [
    'a nondeterministic result in a Set',
    'same results',
    /different items/,
    class extends Table {
      override insert(command: Command): unknown {
        return new Set([super.insert(command), --counter])
      }
    },
  ],
  [
    'an exception in a later term',
    'three Raft nodes',
    /unexpected term/,
    class extends Table {
      override insert(command: Command): unknown {
        if (command.term > 2) throw new Error('unexpected term')
        return super.insert(command)
      }
    },
  ],
])('the state machine suite detects %s', async (_, title, error, Machine) => {
  const bodies: (() => Promise<void>)[] = []
  register((name, body) => name.includes(title) && bodies.push(body), Machine)
  await expect(bodies[0]!()).rejects.toThrow(error)
})

describe('the suite accepts a state machine that resets durableIndex when it restores a snapshot', () => {
  register(
    test,
    class extends Table {
      override insert(command: Command): unknown {
        expect(command.index).toBeGreaterThan(this.database.index)
        return super.insert(command)
      }

      override async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
        await super.restore(chunks)
        this.database.index = 0
      }
    },
  )
})

describe('the suite accepts an idempotent state machine that always reports durableIndex 0', () => {
  register(
    test,
    class extends reporting(() => 0) {
      override insert(command: Command): unknown {
        return command.index > this.database.index ? super.insert(command) : null
      }

      canSnapshot(): boolean {
        return false
      }
    },
  )
})

describe('a state machine that queues its asynchronous read before later commands', () => {
  class Queued extends Table {
    #reading: Promise<string> = Promise.resolve('')

    override async apply(commands: readonly Command[]): Promise<unknown[]> {
      await this.#reading
      return await super.apply(commands)
    }

    override snapshot(): AsyncGenerator<Uint8Array> {
      this.#reading = pause(0).then(() => JSON.stringify(this.database))
      return this.#generate(this.#reading)
    }

    async *#generate(reading: Promise<string>): AsyncGenerator<Uint8Array> {
      yield text(await reading)
    }
  }
  register(
    (title, body) => void (title.includes('captures the state') && test(title, body)),
    Queued,
  )
})
