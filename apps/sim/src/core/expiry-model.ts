/** What the calls on one expiring key may see. All times are true times, whatever a member's clock shows. */

/** A key as its last successful call left it. */
export interface ExpiringKey {
  readonly value: string
  /** The key must exist until then. */
  readonly dueAt: number
  /** The latest deadline that the documented rounding allows. */
  readonly limitAt: number
  /** Null until a read has shown it. */
  readonly lease: bigint | null
}

export interface Call {
  readonly calledAt: number
  readonly returnedAt: number
}

/** Returns the state after a write with `ttl`, which is rounded up by at most a tenth or a second. */
export function written(value: string, ttl: number, call: Call): ExpiringKey {
  const limitAt = call.returnedAt + ttl * 1_000 + roundingMs(ttl)
  return { value, dueAt: call.calledAt + ttl * 1_000, limitAt, lease: null }
}

/** Returns the state after a `get` with `ttl`, which leaves a somewhat later deadline unchanged. */
export function refreshed(value: string, ttl: number, call: Call): ExpiringKey {
  const key = written(value, ttl, call)
  return { ...key, limitAt: key.limitAt + roundingMs(ttl) + 2_000 }
}

/**
 * Returns the violated property and the reason if a call must not have seen `value`, or null. `lateMs` is
 * how long the run's faults may delay a deletion.
 */
export function findViolation(
  key: ExpiringKey | null,
  value: string | null,
  { calledAt, returnedAt }: Call,
  lateMs: number,
): readonly [string, string] | null {
  if (value === null)
    return key !== null && returnedAt < key.dueAt
      ? ['no early expiry', `is missing ${Math.round(key.dueAt - returnedAt)} ms early`]
      : null
  if (value !== key?.value) return ['exact value', `is ${value} instead of ${key?.value}`]
  return calledAt > key.limitAt + lateMs
    ? ['no late expiry', `exists ${Math.round(calledAt - key.limitAt)} ms after its deadline`]
    : null
}

function roundingMs(ttl: number): number {
  return Math.max(1_000, ttl * 100)
}
