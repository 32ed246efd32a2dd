/** A clock that advances whenever the test is idle, and a network on that clock. */
import { onTestFinished } from 'vitest'
import {
  type Environment,
  type Message,
  RaftError,
  type Transport,
  type TransportHandlers,
} from '../../src/index.ts'
import { untilAborted } from '../../src/node/snapshots/snapshot-stream.ts'
import { sleep, unlessAborted } from '../../src/platform/waiting.ts'
import { macrotask } from '../support/world.ts'

let current: Environment | undefined

export const virtualTime = (): Environment => (current ??= startClock())
export const pass = (ms: number): Promise<boolean> => sleep(virtualTime(), ms)

export async function until(isDone: () => boolean): Promise<void> {
  for (let waitedMs = 0; !isDone(); waitedMs += 100)
    if (waitedMs < 60_000) await pass(100)
    else throw new Error(`timed out waiting for ${String(isDone)}`)
}

function startClock(): Environment {
  const timers: { readonly atMs: number; run: () => void }[] = []
  let [nowMs, seed] = [0, 1]
  function after(delayMs: number, run: () => void): () => void {
    const timer = { atMs: nowMs + delayMs, run }
    timers.splice(timers.findLastIndex(({ atMs }) => atMs <= timer.atMs) + 1, 0, timer)
    return () => (timer.run = () => {})
  }
  async function advance(): Promise<void> {
    for (;;) {
      await macrotask()
      if (current === undefined) return
      const timer = timers.shift()
      nowMs = timer?.atMs ?? nowMs
      timer?.run()
    }
  }
  const advancing = advance()
  onTestFinished(() => ((current = undefined), advancing))
  return {
    now: () => nowMs,
    random: () => (seed = (seed * 48_271) % 2_147_483_647) / 2_147_483_647,
    schedule: (turn) => after(0.1, turn),
    after,
    every(intervalMs, beat) {
      const repeat = (): void => ((cancel = after(intervalMs, repeat)), beat())
      let cancel = after(intervalMs, repeat)
      return () => cancel()
    },
  }
}

export class Network {
  readonly sent: Message[] = []
  readonly handlers: Map<string, TransportHandlers> = new Map()

  delayMs = 0.1

  /** Drops matching messages silently. */
  loses: (message: Message) => boolean = () => false

  /** Separates the processes whose ids are the letters of `side` from the others. */
  partition(side: string): void {
    this.loses = ({ from, to }) => side.includes(from) !== side.includes(to)
  }

  heal(): void {
    this.loses = () => false
  }

  transport(id: string): Transport {
    const { handlers, sent } = this
    const isLost = (message: Message): boolean => this.loses(message)
    const time = virtualTime()
    return {
      start: async (own) => void handlers.set(id, own),
      setPeers() {},
      send: (message) => {
        sent.push(message)
        if (isLost(message)) return
        time.after!(this.delayMs, () => {
          if (handlers.has(message.to)) handlers.get(message.to)?.onMessage(message)
          else handlers.get(id)?.onUnreachable(message.to)
        })
      },
      async sendSnapshot(message, open, { signal }) {
        const receiver = handlers.get(message.to)
        if (receiver === undefined || isLost(message))
          throw new RaftError('UNAVAILABLE', 'the peer is down')
        const receiving = receiver.onSnapshot(message, async (held) => {
          const { offset, chunks } = await open(held)
          return { offset, chunks: untilAborted(chunks, signal) }
        })
        await unlessAborted(receiving, signal)
      },
      async [Symbol.asyncDispose]() {
        handlers.delete(id)
        for (const [to, other] of handlers)
          if (!isLost({ type: 'timeout-now', from: id, to, term: 0 }))
            time.schedule(() => other.onDown?.(id))
      },
    }
  }
}
