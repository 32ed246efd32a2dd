/** Classifies a client's errors for the libraries that are built on it. */
import { Code } from '@coracle/etcd-protocol'
import { ClientError } from './client-error.ts'

export function hasCode(error: unknown, ...codes: readonly number[]): error is ClientError {
  return error instanceof ClientError && codes.includes(error.code)
}

/**
 * Whether a client error's message matches the pattern. The status code is not always enough,
 * because etcd uses one code for several different errors.
 */
export function hasMessage(error: unknown, pattern: RegExp): boolean {
  return error instanceof ClientError && pattern.test(error.message)
}

/** Whether the storage quota is exceeded, so that puts and lease grants are rejected. */
export function isFull(error: unknown): boolean {
  return hasMessage(error, /database space exceeded$/)
}

/** Whether the cluster is unavailable or overloaded, so that the same request may succeed later. */
export function isOutage(error: unknown): boolean {
  return (
    hasCode(error, Code.UNAVAILABLE, Code.DEADLINE_EXCEEDED, Code.UNKNOWN, Code.INTERNAL) ||
    hasMessage(error, /(?:too many requests|cancell?ed)$/)
  )
}
