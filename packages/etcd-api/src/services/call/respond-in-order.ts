/** Duplex streams with one response per request. */
import { unexpected } from '../../protocol/errors.ts'
import type { DuplexCall } from './call.ts'

/** Maximum in-flight requests per stream before reading is paused. */
const MAX_IN_PROGRESS = 1_024

/**
 * Processes a stream's requests concurrently, and sends the responses in request order, with
 * backpressure. The stream ends when a request fails, or when the client has finished sending and
 * all responses have been written.
 */
export function respondInOrder<Request, Response>(
  call: DuplexCall<Request, Response>,
  respond: (request: Request) => Promise<Response>,
): void {
  const responses: { readonly promise: Promise<Response> }[] = []
  let isHalfClosed = false
  let isOver = false
  let hasRoom = true
  /** Whether the response at the head of the queue is being awaited. */
  let isWaiting = false
  call.onceOver(() => {
    isOver = true
  })
  call.onRoom(() => {
    hasRoom = true
    sendNext()
  })
  call.receive({
    message(request) {
      const promise = respond(request)
      // Prevent an unhandled rejection. The error is handled when this response reaches the head of
      // the queue.
      promise.catch(() => {})
      responses.push({ promise })
      if (responses.length === MAX_IN_PROGRESS) call.pause()
      sendNext()
    },
    end() {
      isHalfClosed = true
      sendNext()
    },
  })

  function sendNext(): void {
    if (isOver || isWaiting || !hasRoom) return
    const first = responses[0]
    if (first === undefined) {
      if (isHalfClosed) call.end()
      return
    }
    isWaiting = true
    first.promise.then(send, (error: unknown) => call.end(unexpected(error)))
  }

  function send(response: Response): void {
    isWaiting = false
    responses.shift()
    if (isOver) return
    hasRoom = call.write(response)
    if (responses.length === MAX_IN_PROGRESS / 2) call.resume()
    sendNext()
  }
}
