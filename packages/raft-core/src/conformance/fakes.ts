/** In-memory fakes for the node components that are not under test. */
import type { StateMachine } from '../contracts/state-machine.ts'
import type { Storage } from '../contracts/storage.ts'
import type { Transport, TransportHandlers } from '../contracts/transport.ts'
import { LogOutline } from '../storage/log-outline.ts'
import type { NodeId } from '../types.ts'
import { stream } from './applying.ts'
import { check, collect, joined } from './check.ts'
import { StorageModel } from './storage-model.ts'

/**
 * Creates an in-memory storage that keeps its data when disposed, so that a node can restart from
 * it. Its `entries` method ignores the `maxBytes` limit.
 */
export function fakeStorage(): Storage {
  const model = new StorageModel()
  return {
    load: async () => ({ ...model.stored(), owner: model.owner }),
    append: async (batch) => model.append(batch),
    async entries(from, to) {
      new LogOutline(model.stored()).checkRange(from, to)
      return model.entries.filter(({ index }) => index >= from && index < to)
    },
    compact: async (position) => model.compact(position),
    async writeSnapshot(meta, chunks, { after = 0 } = {}) {
      check(after === 0, 'a snapshot transfer was interrupted')
      model.snapshot = { meta, bytes: await collect(chunks) }
    },
    async dropUnfinished() {},
    async readSnapshot() {
      if (model.snapshot === null) return null
      const { meta, bytes } = model.snapshot
      return { meta, bytes: bytes.length, chunks: stream([bytes]) }
    },
    async [Symbol.asyncDispose]() {},
  }
}

/** Creates a fake transport that delivers messages by calling the recipient's handlers directly. */
export function fakeTransport(running: ReadonlyMap<NodeId, TransportHandlers>): Transport {
  return {
    async start() {},
    setPeers() {},
    send: (message) => queueMicrotask(() => running.get(message.to)?.onMessage(message)),
    async sendSnapshot(message, open) {
      const receiver = running.get(message.to)
      check(receiver !== undefined, `node ${message.to} is stopped`)
      await receiver.onSnapshot(message, open)
    },
    async [Symbol.asyncDispose]() {},
  }
}

/** A fake state machine that concatenates all commands and returns the result. */
export function fakeMachine(): StateMachine {
  let state: Uint8Array = new Uint8Array()
  return {
    durableIndex: 0,
    apply: (commands) => commands.map(({ data }) => (state = joined([state, data]))),
    snapshot: () => stream([state]),
    async restore(chunks) {
      state = await collect(chunks)
    },
  }
}
