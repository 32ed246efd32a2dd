/** Caches command results by idempotency key, so that calls can be retried on any replica. */
import type { LogIndex } from '@coracle/raft-core'
import { digestOf } from '../codec/digest.ts'
import { encode } from '../codec/encode.ts'
import { bytesOf } from '../codec/packed.ts'
import { type Deadlines, noDeadlines, setDeadline } from './deadlines.ts'
import type { Call, KeyLimits } from './entries.ts'
import { isFailure, type Outcome } from './outcome.ts'

export interface Keys {
  /** Maps each idempotency key to `[request hash, cached result]`. */
  readonly calls: Map<string, readonly [string, Outcome]>
  readonly expiry: Deadlines
  bytes: number
}

/** Estimated storage overhead per idempotency key, for the call's hash and the expiry time. */
const OVERHEAD_BYTES = 24
/**
 * Fixed size charged for each cached error. Cache accounting must be deterministic, but stack
 * traces and messages can differ between replicas.
 */
const FAILURE_BYTES = 1_024

export function noKeys(): Keys {
  return { calls: new Map(), expiry: noDeadlines(), bytes: 0 }
}

/**
 * Applies a call unless its idempotency key was already used. A full cache rejects new keys,
 * because evicting an old key could allow a call to be applied twice.
 */
export function applyOncePerKey(
  keys: Keys,
  call: Call,
  { index, limits }: { readonly index: LogIndex; readonly limits: KeyLimits },
  apply: (call: Call) => Outcome,
): Outcome {
  const key = call[2]
  if (key === undefined) return apply(call)
  const digest = digestOf(encode(call, 'call'))
  const known = keys.calls.get(key)
  if (known?.[0] === digest) return known[1]
  if (known !== undefined)
    return {
      code: 'KEY_REUSED',
      message: `idempotency key ${key} was used with another command or argument`,
    }
  if (keys.bytes >= limits.maxIdempotencyBytes)
    return {
      code: 'UNAVAILABLE',
      message: `${keys.calls.size} idempotency keys fill maxIdempotencyBytes: retry when some have expired`,
    }
  const outcome = apply(call)
  if (isFailure(outcome) && outcome.code === 'UPGRADE_PENDING') return outcome
  keys.calls.set(key, [digest, outcome])
  keys.bytes += sizeOf(key, outcome)
  setDeadline(keys.expiry, key, { index, delayMs: limits.idempotencyMs })
  return outcome
}

export function forgetKey(keys: Keys, key: string): void {
  keys.bytes -= sizeOf(key, keys.calls.get(key)?.[1])
  keys.calls.delete(key)
}

function sizeOf(key: string, outcome: Outcome): number {
  return OVERHEAD_BYTES + 2 * bytesOf(key) + (isFailure(outcome) ? FAILURE_BYTES : bytesOf(outcome))
}
