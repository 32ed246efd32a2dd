/**
 * Permissions of long-running streams. A watch was authorized when it was created, but users and
 * roles may have changed since: the permission was revoked, the user or the password was changed, or
 * authentication was still disabled then. Each event is therefore checked against the current
 * permissions, and idle watches are checked soon after a change. As in etcd, token expiry does not
 * end a watch.
 */
import type { Auth, Identity, KeyInterval } from '@coracle/kv-state-machine'
import type { Call } from '../call/call.ts'
import type { Cancellable } from '../call/call.ts'
import type { ResolvedOptions } from '../options/options.ts'

/** An authenticated caller. */
export interface Caller {
  readonly identity: Identity
  /** The user's password hash at that time; null if a certificate authenticated the caller. */
  readonly passwordHash: string | null
}

export interface StreamPermission {
  /** Whether it is still granted, as of the entries that this member has applied. */
  readonly holds: boolean
}

interface PermissionsContext {
  readonly options: ResolvedOptions
  readonly authorizer: { findCaller(call: Cancellable): Caller | null }
}

export interface StreamPermissions extends Disposable {
  /** The caller's permission to read an interval. */
  toRead(call: Call, interval: KeyInterval): StreamPermission
  /** Calls `check` soon after users or roles changed, until the returned function is called. */
  onAuthChange(check: () => void): () => void
}

/** How often the auth revision is compared. */
const CHECK_INTERVAL_MS = 500
/** Checks per turn of the event loop, so that other work is not delayed. */
const MAX_CHECKS_PER_TURN = 500

export function streamPermissions(context: PermissionsContext): StreamPermissions {
  const { stateMachine, environment } = context.options
  const checks = new Set<() => void>()
  let seen = toAuthVersion(stateMachine.auth)
  const checkSome = (rest: Iterator<() => void>): void => {
    for (let count = 0; count < MAX_CHECKS_PER_TURN; count++) {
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

/** 0 while authentication is disabled. */
function toAuthVersion({ enabled, revision }: Auth): number {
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
