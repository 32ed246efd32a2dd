/** A client with a scripted transport and fake timers. */
import { complete } from '@coracle/etcd-protocol/internal'
import { onTestFinished, vi } from 'vitest'
import type { Connection, Metadata } from '../src/call/carrier.ts'
import type { Method } from '../src/call/methods.ts'
import { clientOver } from '../src/client.ts'
import type { ClientOptions, EtcdClient } from '../src/index.ts'

export interface SeenCall {
  /** The method name without the service, for example `Put`. */
  readonly name: string
  /** Incremented on each failover. */
  readonly endpoint: number
  readonly metadata: Metadata
  readonly requests: object[]
  isCanceled: boolean
  /** Sends a response or error, then waits for the client to process it. */
  answer(response: object): Promise<void>
}

export interface Script {
  readonly etcd: EtcdClient
  readonly calls: readonly SeenCall[]
  /** Advances fake timers until the client makes a call, and returns that call. */
  next(): Promise<SeenCall>
  /** Replaces the connection without failing its calls, as a member that drains does. */
  reconnect(): void
}

export function scripted(options: ClientOptions = {}): Script {
  vi.useFakeTimers()
  const calls: SeenCall[] = []
  const connectionTo = (endpoint: number): Connection => {
    const open = (method: Method, metadata: Metadata) => {
      const { call, stream } = scriptedCall(method, { endpoint, metadata })
      calls.push(call)
      return stream
    }
    return {
      endpoint: `member${endpoint}`,
      open,
      call(method, request, metadata) {
        const { send, next, cancel } = open(method, metadata)
        send(request)
        return { response: next(), cancel }
      },
      abandon: () => (current = connectionTo(endpoint + 1)),
    }
  }
  let current = connectionTo(0)
  const etcd = clientOver(
    { endpoint: 'members', ready: () => current, async connect() {}, async close() {} },
    options,
  )
  onTestFinished(async ({ expect }) => {
    await etcd.close()
    await vi.advanceTimersByTimeAsync(0)
    const timers = vi.getTimerCount()
    vi.useRealTimers()
    expect(timers, 'timers that outlive the client').toBe(0)
  })
  let taken = 0
  return {
    etcd,
    calls,
    reconnect: () => current.abandon(),
    async next() {
      await vi.advanceTimersByTimeAsync(0)
      for (let timers = 0; taken === calls.length; timers++) {
        if (timers === 100) throw new Error('the client makes no further call')
        await vi.advanceTimersToNextTimerAsync()
      }
      return calls[taken++]!
    },
  }
}

function scriptedCall(method: Method, route: Pick<SeenCall, 'endpoint' | 'metadata'>) {
  const answers: object[] = []
  let wake = (): void => {}
  const call: SeenCall = {
    ...route,
    name: method.route.split('/')[2]!,
    requests: [],
    isCanceled: false,
    async answer(response) {
      answers.push(response)
      wake()
      await vi.advanceTimersByTimeAsync(0)
    },
  }
  const stream = {
    send: (request: Uint8Array) => call.requests.push(method.requests.decode(request)),
    async next() {
      if (answers.length === 0) await new Promise<void>((resolve) => (wake = resolve))
      const answer = answers.shift()!
      if (answer instanceof Error) throw answer
      return complete(method.responses, answer)
    },
    cancel: () => (call.isCanceled = true),
  }
  return { call, stream }
}

/** Resolves with the value or the error, to avoid unhandled rejections. */
export function settled(promise: Promise<unknown>): Promise<unknown> {
  return promise.catch((error: unknown) => error)
}
