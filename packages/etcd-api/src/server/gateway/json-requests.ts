/** Parses a JSON stream into requests. */
import type { DuplexCall, Receiver } from '../../services/call/call.ts'
import { unexpected } from '../../protocol/errors.ts'
import { malformedJson } from './http-errors.ts'
import type { JsonCodec } from './json-codec.ts'
import { JsonSplitter } from '../encoding/json-splitter.ts'

/** A streaming call with JSON-encoded requests. */
export interface TextCall extends DuplexCall<object, object> {
  /** Whether the call has stopped accepting requests. */
  readonly hasEnded: boolean
  requestBytes: number
}

/** Input buffered while authentication is pending. */
interface BufferedInput {
  readonly texts: string[]
  length: number
  isFinished: boolean
}

/**
 * Parses the JSON requests of a stream. Closes the stream with an error if a request is malformed,
 * too large or fails authentication.
 */
export class JsonRequests {
  readonly #call: TextCall
  readonly #codec: JsonCodec
  readonly #receiver: Receiver<object>
  readonly #splitter: JsonSplitter
  #isCallerKnown = false
  /** Non-null while authentication is pending. */
  #held: BufferedInput | null = null

  constructor(call: TextCall, codec: JsonCodec, receiver: Receiver<object>) {
    this.#call = call
    this.#codec = codec
    this.#receiver = receiver
    this.#splitter = new JsonSplitter(codec.limits)
  }

  /** Appends input and dispatches any completed requests. */
  push(text: string): void {
    this.#attempt(() => {
      if (this.#held === null && !this.#isCallerKnown) this.#maybeCheckCaller(text)
      if (this.#held === null) return this.#deliver(text)
      this.#held.texts.push(text)
      this.#held.length += text.length
      // Buffer at most two maximum-size requests.
      if (this.#held.length > 2 * this.#codec.maxTextBytes)
        throw this.#codec.tooLarge(this.#held.length)
    })
  }

  /** Signals the end of input. */
  finish(): void {
    if (this.#held !== null) this.#held.isFinished = true
    else
      this.#attempt(() => {
        if (this.#splitter.rest.trim() !== '') this.#codec.decode(this.#splitter.rest)
        this.#receiver.end()
      })
  }

  #maybeCheckCaller(text: string): void {
    this.#call.requestBytes = this.#splitter.rest.length + text.length
    const check = this.#codec.admit(this.#call.requestBytes, this.#call)
    if (check === null) return
    const held: BufferedInput = { texts: [], length: 0, isFinished: false }
    this.#held = held
    check.then(
      () => this.#release(held),
      (error: unknown) => this.#fail(error),
    )
  }

  #release({ texts, isFinished }: BufferedInput): void {
    this.#isCallerKnown = true
    this.#held = null
    for (const text of texts) this.push(text)
    if (isFinished) this.finish()
  }

  #deliver(text: string): void {
    for (const value of this.#splitter.push(text)) {
      this.#call.requestBytes = value.length
      this.#receiver.message(this.#codec.decode(value))
      if (this.#call.hasEnded) return
    }
    const { rest, hasStrayText } = this.#splitter
    if (rest.length > this.#codec.maxTextBytes) throw this.#codec.tooLarge(rest.length)
    // Text outside a JSON object can never become a valid request. Decode it now to report the
    // error immediately.
    if (hasStrayText) this.#codec.decode(rest)
  }

  #attempt(step: () => void): void {
    if (this.#call.hasEnded) return
    try {
      step()
    } catch (error) {
      this.#fail(error)
    }
  }

  #fail(error: unknown): void {
    this.#call.end(unexpected(malformedJson(error)))
  }
}
