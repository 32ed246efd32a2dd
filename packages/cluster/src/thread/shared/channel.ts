import { onAbort } from '@coracle/raft-core/internal'
import { ErrorCodec, type SentError } from './errors.ts'

/** Functions that another thread can call. The argument and the result must be cloneable. */
type Calls<Api> = { readonly [Name in keyof Api]: (input: never) => unknown }

/**
 * The handlers that implement `Api`. A handler receives an abort signal only if the caller passed a
 * signal.
 */
export type Handlers<Api extends Calls<Api>> = {
  readonly [Name in keyof Api]: (
    input: Parameters<Api[Name]>[0],
    waiting: { readonly signal?: AbortSignal },
  ) => ReturnType<Api[Name]> | Promise<ReturnType<Api[Name]>>
}

type Handler = (input: unknown, waiting: { readonly signal?: AbortSignal }) => unknown

type Message =
  | readonly [type: 'call', id: number, name: string, input: unknown, canAbort: boolean]
  | readonly [type: 'notify', name: string, input: unknown]
  | readonly [type: 'resolve', id: number, value: unknown]
  | readonly [type: 'reject' | 'abort', id: number, error: SentError]

interface Port {
  postMessage(messages: readonly Message[]): void
  on(event: 'message', listener: (messages: readonly Message[]) => void): unknown
}

interface Caller {
  resolve(value: unknown): void
  reject(error: unknown): void
}

/**
 * Remote procedure calls between two threads. Handlers start in call order, and calls made in the
 * same tick are batched into one message. The channel has no backpressure, so callers must limit
 * their in-flight calls.
 */
export class Channel<Local extends Calls<Local>, Remote extends Calls<Remote>> {
  readonly errors: ErrorCodec = new ErrorCodec()
  /**
   * A hook that runs before each batch of messages is sent. Messages sent by the hook are included
   * in the batch.
   */
  beforeFlush: (() => void) | undefined
  readonly #port: Port
  readonly #onFailure: (error: Error) => void
  readonly #handlers: Record<string, Handler> = {}
  readonly #callers = new Map<number, Caller>()
  readonly #aborters = new Map<number, AbortController>()
  #outbox: Message[] = []
  #isFlushDue = false
  #lastId = 0
  #closedBy: Error | null = null

  /** `onFailure` is called if a message cannot be sent or a notification handler throws. */
  constructor(port: Port, onFailure: (error: Error) => void) {
    this.#port = port
    this.#onFailure = onFailure
    port.on('message', (messages) => {
      try {
        for (const message of messages) if (this.#closedBy === null) this.#receive(message)
      } catch (error) {
        onFailure(error as Error)
      }
    })
  }

  serve(handlers: Partial<Handlers<Local>>): void {
    Object.assign(this.#handlers, handlers)
  }

  /**
   * Calls a handler in the other thread. An abort of `signal` is forwarded to the handler, but the
   * returned promise does not settle until the handler finishes.
   */
  call<Name extends keyof Remote & string>(
    name: Name,
    input: Parameters<Remote[Name]>[0],
    signal?: AbortSignal,
  ): Promise<ReturnType<Remote[Name]>> {
    if (this.#closedBy !== null) return Promise.reject(this.#closedBy)
    const id = ++this.#lastId
    const result = new Promise<ReturnType<Remote[Name]>>((resolve, reject) => {
      this.#callers.set(id, { resolve, reject })
    })
    this.#send(['call', id, name, input, signal !== undefined])
    if (signal === undefined) return result
    const abort = (): void => this.#send(['abort', id, this.errors.encode(signal.reason)])
    return result.finally(onAbort(signal, abort))
  }

  /** Calls a synchronous handler without waiting for a response. */
  notify<Name extends keyof Remote & string>(name: Name, input: Parameters<Remote[Name]>[0]): void {
    this.#send(['notify', name, input])
  }

  requestFlush(): void {
    if (this.#isFlushDue) return
    this.#isFlushDue = true
    process.nextTick(() => this.#flush())
  }

  /** Rejects pending calls with `reason` and future calls with `newCallError`, and aborts running handlers. */
  close(reason: Error, newCallError: Error = reason): void {
    this.#closedBy = newCallError
    for (const caller of this.#callers.values()) caller.reject(reason)
    this.#callers.clear()
    for (const aborter of this.#aborters.values()) aborter.abort(reason)
  }

  #send(message: Message): void {
    if (this.#closedBy !== null) return
    this.#outbox.push(message)
    this.requestFlush()
  }

  #flush(): void {
    try {
      this.beforeFlush?.()
      if (this.#outbox.length > 0) this.#port.postMessage(this.#outbox)
    } catch (error) {
      this.#onFailure(error as Error)
    }
    this.#outbox = []
    this.#isFlushDue = false
  }

  #receive(message: Message): unknown {
    switch (message[0]) {
      case 'call':
        return this.#respond(message)
      case 'notify':
        return (this.#handlers[message[1]] as Handler)(message[2], {})
      case 'abort':
        return this.#aborters.get(message[1])?.abort(this.errors.decode(message[2]))
      case 'resolve':
        return this.#takeCaller(message[1])?.resolve(message[2])
      case 'reject':
        return this.#takeCaller(message[1])?.reject(this.errors.decode(message[2]))
    }
  }

  #takeCaller(id: number): Caller | undefined {
    const caller = this.#callers.get(id)
    this.#callers.delete(id)
    return caller
  }

  async #respond([, id, name, input, canAbort]: Extract<Message, { 0: 'call' }>): Promise<void> {
    const aborter = canAbort ? new AbortController() : null
    if (aborter !== null) this.#aborters.set(id, aborter)
    try {
      const waiting = aborter === null ? {} : { signal: aborter.signal }
      this.#send(['resolve', id, await (this.#handlers[name] as Handler)(input, waiting)])
    } catch (error) {
      this.#send(['reject', id, this.errors.encode(error)])
    } finally {
      this.#aborters.delete(id)
    }
  }
}
