/**
 * How a receiver asks the sender to delay the next snapshot transfer. Transports relay only the message
 * of the receiver's error, so the delay is a suffix of that message, and part of the wire format.
 */
const RETRY_AFTER = /\[retry-after-ms=(\d{1,9})\]/

/** Creates the error with which a receiver rejects a transfer. */
export function retryAfterError(reason: string, delayMs: number): Error {
  return new Error(`${reason} [retry-after-ms=${Math.ceil(delayMs)}]`)
}

/** Returns the delay that the receiver requested, in milliseconds, or 0. */
export function parseRetryAfter(failure: unknown): number {
  return failure instanceof Error ? Number(RETRY_AFTER.exec(failure.message)?.[1] ?? 0) : 0
}
