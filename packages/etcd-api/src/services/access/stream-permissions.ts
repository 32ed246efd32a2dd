/**
 * Rechecks permissions on long-running streams. A watch can lose access after it is created, for
 * example when a permission is revoked, a password is changed or authentication is enabled. Each
 * event is therefore checked against the current permissions, and idle watches are checked soon
 * after a change. As in etcd, token expiry does not end a watch.
 */
import type { Auth, Identity, KeyInterval } from '@coracle/kv-state-machine'
import type { Call } from '../call/call.ts'
import type { Cancellable } from '../call/call.ts'
import type { ResolvedOptions } from '../options/options.ts'

/** An authenticated caller. */
export interface Caller {
  readonly identity: Identity
  /** The password hash at authentication time, or null for certificate authentication. */
  readonly passwordHash: string | null
}

export interface StreamPermission {
  /** Whether the user still has the permission, according to this member's current state. */
  readonly holds: boolean
}

interface PermissionsContext {
  readonly options: ResolvedOptions
  readonly authorizer: { findCaller(call: Cancellable): Caller | null }
}

export interface StreamPermissions extends Disposable {
  /** Tracks the caller's read permission for a key range. */
  toRead(call: Call, interval: KeyInterval): StreamPermission
  /** Calls `check` shortly after users or roles change. Returns an unsubscribe function. */
  onAuthChange(check: () => void): () => void
}

/** Polling interval for auth revision changes. */
const CHECK_INTERVAL_MS = 500
/** Limits checks per event-loop iteration, to avoid delaying other work. */
const MAX_CHECKS_PER_BATCH = 500

export function streamPermissions(context: PermissionsContext): StreamPermissions {
  const { stateMachine, environment } = context.options
  const checks = new Set<() => void>()
  let seen = toAuthVersion(stateMachine.auth)
  const checkSome = (rest: Iterator<() => void>): void => {
    for (let count = 0; count < MAX_CHECKS_PER_BATCH; count++) {
      const { done, value: check } = rest.next()
      if (done === true) return
      check()
    }
    environment.schedule(() => checkSome(rest))
  }
  const stop = environment.every(CHECK_INTERVAL_MS, () => {
    const version = toAuthVersion(stateMachine.auth)
    if (version === seen) return
    seen = version
    checkSome(checks.values())
  })
  return {
    toRead: (call, interval) =>
      new ReadPermission(context, context.authorizer.findCaller(call), interval),
    onAuthChange(check) {
      checks.add(check)
      return () => checks.delete(check)
    },
    [Symbol.dispose]: stop,
  }
}

/** Returns the auth revision, or 0 if authentication is disabled. */
export function toAuthVersion({ enabled, revision }: Auth): number {
  return enabled ? revision : 0
}

class ReadPermission implements StreamPermission {
  readonly #context: Pick<PermissionsContext, 'options'>
  readonly #caller: Caller | null
  readonly #interval: KeyInterval
  /** The auth revision at which the permission was last confirmed. */
  #version = 0

  constructor(
    context: Pick<PermissionsContext, 'options'>,
    caller: Caller | null,
    interval: KeyInterval,
  ) {
    this.#context = context
    this.#caller = caller
    this.#interval = interval
  }

  get holds(): boolean {
    const version = toAuthVersion(this.#context.options.stateMachine.auth)
    if (version === 0 || version === this.#version) return true
    if (!this.#isGranted(version)) return false
    this.#version = version
    return true
  }

  #isGranted(revision: number): boolean {
    if (this.#caller === null) return false
    const { stateMachine } = this.#context.options
    const { identity, passwordHash } = this.#caller
    const { user } = identity
    if (passwordHash !== null && stateMachine.auth.user(user)?.passwordHash !== passwordHash)
      return false
    return stateMachine.accessOf({ user, revision }).read(this.#interval) === null
  }
}
