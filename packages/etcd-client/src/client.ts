/** Puts the parts of the client together. */
import { type Auth, auth, type Roles, roles, type Users, users } from './admin/auth.ts'
import { type Maintenance, maintenance } from './admin/maintenance.ts'
import { type Members, members } from './admin/members.ts'
import { Caller } from './call/caller.ts'
import type { Carrier } from './call/carrier.ts'
import { ENVIRONMENT } from './call/clock.ts'
import { type Environment, systemEnvironment } from './call/environment.ts'
import { type LocalMember, offerLocalMember } from './call/local-member.ts'
import { WHOLE_KEY_SPACE } from './call/namespace.ts'
import { type CallOptions, type ClientOptions, resolveClient } from './call/options.ts'
import { type RawCalls, rawCalls } from './call/raw.ts'
import type { Keys } from './kv/keys.ts'
import { type Kv, kv } from './kv/kv.ts'
import { keptLease, type Lease } from './lease/keep-alive.ts'
import { type Leases, leases } from './lease/leases.ts'
import type { WatchBatch, WatchedEvent } from './watch/cursor.ts'
import { type Mirror, type MirrorOptions, startMirror } from './watch/mirror.ts'
import { watchBatches, watchEvents, type WatchOptions } from './watch/watch.ts'

/**
 * A call rejects with a ClientError, with the reason of its signal, or, before anything is sent, with
 * a TypeError or RangeError. A write is sent again only if it certainly was not applied.
 */
export interface EtcdClient extends Kv, Maintenance, AsyncDisposable {
  /**
   * Every change from now on, or from a revision: once and in order, across lost connections. The
   * watch starts with the first `next`, and ends when the iteration is left, the signal aborts or the
   * client closes.
   *
   * If its next revision is compacted, it throws OUT_OF_RANGE with `compactRevision`. If the cluster
   * was replaced or restored to an earlier revision, it throws ABORTED.
   */
  watch(keys: Keys, options?: WatchOptions): AsyncIterable<WatchedEvent>
  /**
   * The same in batches of whole revisions. The first batch is empty and confirms that the watch
   * exists; later empty ones report progress.
   */
  watchBatches(keys: Keys, options?: WatchOptions): AsyncIterable<WatchBatch>
  /** Lists the keys into a Map, and keeps it in step until the mirror is closed. */
  mirror(keys: Keys, options?: MirrorOptions): Promise<Mirror>
  /**
   * Grants a lease with a TTL in seconds, and keeps it alive until it is closed. The signal and the
   * timeout apply to the grant.
   */
  lease(ttl: number, options?: CallOptions): Promise<Lease>
  readonly leases: Leases
  readonly members: Members
  readonly auth: Auth
  readonly users: Users
  readonly roles: Roles
  readonly raw: RawCalls
  /**
   * Closes the connections. Calls reject with CANCELLED, watches and mirrors end, and leases are left
   * to expire. Idempotent.
   */
  close(): Promise<void>
}

export interface CarriedClientOptions extends ClientOptions {
  /** Default: real time. */
  readonly environment?: Environment
}

/** A client that sends its calls through the carrier, and closes it at the end. */
export function clientOver(carrier: Carrier, options: CarriedClientOptions = {}): EtcdClient {
  const caller = new Caller(
    carrier,
    options.environment ?? systemEnvironment,
    resolveClient(options),
  )
  const close = (): Promise<void> => caller.close()
  const keyValues = kv(caller)
  const findMember = (): LocalMember | null =>
    caller.ended.aborted || caller.settings.namespace !== WHOLE_KEY_SPACE
      ? null
      : (carrier.findLocalMember?.() ?? null)
  const hidden = { [ENVIRONMENT]: caller.environment, ...offerLocalMember(keyValues, findMember) }
  return {
    ...hidden,
    ...keyValues,
    ...maintenance(caller),
    watch: (keys, given = {}) => watchEvents(caller, keys, given),
    watchBatches: (keys, given = {}) => watchBatches(caller, keys, given),
    mirror: (keys, given = {}) => startMirror(caller, keys, given),
    lease: (ttl, given = {}) => keptLease(caller, ttl, given),
    leases: leases(caller),
    members: members(caller),
    auth: auth(caller),
    users: users(caller),
    roles: roles(caller),
    raw: rawCalls(caller),
    close,
    [Symbol.asyncDispose]: close,
  }
}
