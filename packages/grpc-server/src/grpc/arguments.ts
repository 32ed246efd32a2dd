/**
 * Checks for handlers in plain JavaScript. A wrong type must fail its own call, before it reaches the
 * buffer and the callbacks that all calls of a connection share.
 */
import type { OutgoingMessage } from './outgoing-message.ts'
import type { Status } from './status.ts'

export function checkMessage(message: OutgoingMessage): void {
  if (isBytes(message)) return
  if (Array.isArray(message) ? message.every(isBytes) : isLongMessage(message)) return
  throw new TypeError('a message must be a Uint8Array, an array of them, or a LongMessage')
}

export function checkStatus(name: string, status: Status): void {
  if (!Number.isInteger(status.code) || typeof status.message !== 'string')
    throw new TypeError(`${name} must be { code: number, message: string }`)
}

export function checkFunction(name: string, value: unknown): void {
  if (typeof value !== 'function')
    throw new TypeError(`${name} must be a function, not ${typeof value}`)
}

function isBytes(value: unknown): boolean {
  return value instanceof Uint8Array
}

function isLongMessage(value: unknown): boolean {
  const { byteLength, pieces } = Object(value) as Record<string, unknown>
  return Number.isSafeInteger(byteLength) && typeof pieces === 'function'
}
