import type { DuplexCall, Receiver } from '../../src/services/call/call.ts'
import { type Encoded, isEncoded, joined } from '../../src/protocol/encoded.ts'
import type { EtcdError } from '../../src/protocol/errors.ts'

interface Waiting<Response> {
  readonly message: Response | Uint8Array
  readonly taken: (() => void) | undefined
}

/** A duplex stream whose client the test controls. */
export class FakeCall<Request, Response> implements DuplexCall<Request, Response> {
  readonly commonName = undefined
  cancelled = false
  isPaused = false
  /** The result of the call: an error, null for success, or undefined while it is open. */
  ended: EtcdError | null | undefined
  /** The number of queued messages at which `write` returns false. */
  room: number = Number.POSITIVE_INFINITY
  readonly #headers: ReadonlyMap<string, string>
  readonly #waiting: Waiting<Response>[] = []
  readonly #onOver: (() => void)[] = []
  #receiver: Receiver<Request> | null = null
  #onRoom = (): void => {}

  constructor(headers: Record<string, string> = {}) {
    this.#headers = new Map(Object.entries(headers))
  }

  metadata(name: string): string | undefined {
    return this.#headers.get(name)
  }

  onceOver(listener: () => void): void {
    this.#onOver.push(listener)
  }

  receive(receiver: Receiver<Request>): void {
    this.#receiver = receiver
  }

  pause(): void {
    this.isPaused = true
  }

  resume(): void {
    this.isPaused = false
  }

  write(message: Response | Encoded, taken?: () => void): boolean {
    const whole = isEncoded(message as object) ? joined(message as Encoded) : (message as Response)
    this.#waiting.push({ message: whole, taken })
    return this.#waiting.length < this.room
  }

  onRoom(listener: () => void): void {
    this.#onRoom = listener
  }

  end(error?: EtcdError): void {
    if (this.ended !== undefined) return
    this.ended = error ?? null
    for (const listener of this.#onOver) listener()
  }

  /** Sends requests. */
  ask(...requests: Request[]): void {
    for (const request of requests) this.#receiver?.message(request)
  }

  /** Half-closes the stream. */
  endRequests(): void {
    this.#receiver?.end()
  }

  /** Disconnects the client. */
  cancel(): void {
    this.cancelled = true
    for (const listener of this.#onOver) listener()
  }

  get waiting(): number {
    return this.#waiting.length
  }

  /** Reads a message; undefined if there is none. */
  take(): Response | Uint8Array | undefined {
    const hadRoom = this.#waiting.length < this.room
    const next = this.#waiting.shift()
    next?.taken?.()
    if (!hadRoom && this.#waiting.length < this.room) this.#onRoom()
    return next?.message
  }

  takeAll(): (Response | Uint8Array)[] {
    const all: (Response | Uint8Array)[] = []
    for (let next = this.take(); next !== undefined; next = this.take()) all.push(next)
    return all
  }
}
