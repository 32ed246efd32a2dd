/**
 * Built-in assertions, so that the suites work with any test runner and need no assertion library.
 * They throw plain Errors containing the expected and actual values.
 */

import { checkBytes } from '../arguments/checks.ts'
import { joined as concatenated } from '../codec/joined.ts'
import { firstDifference } from './difference.ts'

/** Registers a test. Compatible with `test` from Vitest, `node:test` and similar runners. */
export type TestFunction = (name: string, body: () => Promise<void>) => void

/** Throws unless `condition` holds. */
export function check(condition: boolean, promise: string): asserts condition {
  if (!condition) throw new Error(promise)
}

/** Throws unless both values have the same types and content. */
export function checkEqual(actual: unknown, expected: unknown, what: string): void {
  const difference = firstDifference(actual, expected, what)
  if (difference !== null) throw new Error(difference)
}

/** Returns the rejection reason of `promise`, or throws if it resolves. */
export async function rejection(promise: Promise<unknown>, what: string): Promise<unknown> {
  try {
    await promise
  } catch (error) {
    return error
  }
  throw new Error(`${what} should have been rejected`)
}

/** Asserts that `promise` rejects with the given error class or error `code`. */
export async function checkRejects(
  promise: Promise<unknown>,
  expected: string | (abstract new (...args: never) => Error),
  what: string,
): Promise<void> {
  const error = await rejection(promise, what)
  if (typeof expected === 'string')
    checkEqual((error as { code?: unknown } | null)?.code, expected, `${what}: code`)
  else
    check(
      error instanceof expected,
      `${what} should fail with ${expected.name}, but got: ${String(error)}`,
    )
}

/** Concatenates chunks. Throws if a chunk is not a Uint8Array. */
export function joined(chunks: readonly Uint8Array[]): Uint8Array {
  for (const chunk of chunks) checkBytes('a chunk', chunk)
  return concatenated(chunks)
}

/** Reads an entire stream into one buffer. */
export async function collect(chunks: AsyncIterable<Uint8Array>): Promise<Uint8Array> {
  const parts: Uint8Array[] = []
  for await (const chunk of chunks) parts.push(chunk)
  return joined(parts)
}

/** Returns a seeded pseudorandom integer in [0, limit). */
export type Random = (limit: number) => number

/** Creates a deterministic random number generator (mulberry32). */
export function seededRandom(seed: number): Random {
  let state = seed >>> 0
  return (limit) => {
    state = (state + 0x6d_2b_79_f5) >>> 0
    let mixed = Math.imul(state ^ (state >>> 15), state | 1)
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61)
    return Math.floor((((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32) * limit)
  }
}

/** Generates `length` bytes from a seed, without short repeating patterns. */
export function seededBytes(length: number, seed: number): Uint8Array {
  const random = seededRandom(seed)
  const bytes = new Uint8Array(length)
  let word = 0
  for (let at = 0; at < length; at++) {
    word = at % 4 === 0 ? random(2 ** 32) : word >>> 8
    bytes[at] = word
  }
  return bytes
}

/**
 * Returns a copy of `bytes` that is a view into a larger buffer. The message decoder returns such
 * views, so implementations must respect `byteOffset`.
 */
export function embedded(bytes: Uint8Array): Uint8Array {
  const buffer = new Uint8Array(bytes.length + 2).fill(0xff)
  buffer.set(bytes, 1)
  return buffer.subarray(1, -1)
}
