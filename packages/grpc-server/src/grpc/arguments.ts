/**
 * Argument validation for plain JavaScript handlers. An invalid argument must fail only the
 * offending call, before it can affect the connection's shared buffer and callbacks.
 */
import { lengthOf, type OutgoingMessage } from './outgoing-message.ts'
import { Code, GrpcError, type Status } from './status.ts'

/** The message length prefix is 32 bits wide. */
const MAX_SENT_BYTES = 2 ** 32 - 1

export function checkMessage(message: OutgoingMessage): void {
  if (!isMessage(message))
    throw new TypeError('a message must be a Uint8Array, an array of them, or a LongMessage')
  const length = lengthOf(message)
  if (length > MAX_SENT_BYTES)
    throw new GrpcError(
      Code.RESOURCE_EXHAUSTED,
      `grpc: trying to send message larger than max (${length} vs. ${MAX_SENT_BYTES})`,
    )
}

export function checkStatus(name: string, status: Status): void {
  if (!Number.isInteger(status.code) || typeof status.message !== 'string')
    throw new TypeError(`${name} must be { code: number, message: string }`)
}

export function checkFunction(name: string, value: unknown): void {
  if (typeof value !== 'function')
    throw new TypeError(`${name} must be a function, not ${typeof value}`)
}

function isMessage(value: unknown): boolean {
  return isBytes(value) || (Array.isArray(value) ? value.every(isBytes) : isLongMessage(value))
}

function isBytes(value: unknown): boolean {
  return value instanceof Uint8Array
}

function isLongMessage(value: unknown): boolean {
  const { byteLength, pieces } = Object(value) as Record<string, unknown>
  return Number.isSafeInteger(byteLength) && typeof pieces === 'function'
}
