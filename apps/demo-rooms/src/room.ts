/** One chat room: a Raft node whose state machine keeps the latest messages. */
import { json } from 'node:stream/consumers'
import { type Command, type RunningNode, startNode, type StateMachine } from '@coracle/raft-core'
import type { GroupOptions } from '@coracle/raft-core/groups'

export interface Message {
  /** Counts the room's messages from 1. */
  readonly number: number
  readonly text: string
}

export interface Room {
  readonly node: RunningNode<Message>
  readonly history: History
}

const KEPT_MESSAGES = 100

/** Each command is the text of a message. */
class History implements StateMachine<Message> {
  readonly durableIndex = 0
  messages: Message[] = []

  apply(commands: readonly Command[]): Message[] {
    return commands.map(({ data }) => {
      const number = (this.messages.at(-1)?.number ?? 0) + 1
      const message = { number, text: Buffer.from(data).toString() }
      this.messages.push(message)
      if (this.messages.length > KEPT_MESSAGES) this.messages.shift()
      return message
    })
  }

  async *snapshot(): AsyncGenerator<Uint8Array> {
    yield Buffer.from(JSON.stringify(this.messages))
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    this.messages = (await json(chunks)) as Message[]
  }
}

export async function startRoom(options: GroupOptions): Promise<Room> {
  const history = new History()
  const node = await startNode({
    ...options,
    stateMachine: history,
    // A snapshot is no larger than this many entries, so a longer log would only waste space.
    snapshotEntries: KEPT_MESSAGES,
    keepEntries: KEPT_MESSAGES,
  })
  return { node, history }
}
