import type { Leases } from '../engine/index/leases.ts'
import { toBounds, type Bounds, type Key } from '../engine/key.ts'
import type {
  DeleteRangeRequest,
  KeyInterval,
  KvCommand,
  Operation,
  PutRequest,
  TxnRequest,
} from '../commands/types.ts'
import type { AuthStore } from './auth-store.ts'
import { type AuthErrorCode, type Identity, ROOT } from '../commands/auth-types.ts'

/** The error of a denied request, or null. */
type Refusal = AuthErrorCode | null

/**
 * Authorization: the permissions of one user, evaluated against the state at each call. Everything
 * is permitted until authentication is enabled.
 */
export interface Access {
  /** Requests permitted to every user. */
  user(): Refusal
  /** Requests permitted only to root. */
  root(): Refusal
  /** Read all of an interval. */
  read(interval: KeyInterval): Refusal
  write(interval: KeyInterval): Refusal
  /** Execute a transaction: all operations in both branches, at any depth. */
  txn(request: TxnRequest): Refusal
  /** Read or delete all keys of a lease. A lease without keys is open to every user. */
  keysOfLease(id: bigint, type: 'read' | 'write'): Refusal
  /** Read a user: root can read all, others only themselves. */
  seeUser(name: string): Refusal
  /** Read a role: root can read all, others only the roles they have. */
  seeRole(name: string): Refusal
}

const UNAUTHENTICATED: Identity = { user: '', revision: 0 }

export function accessOf(auth: AuthStore, leases: Leases, identity: Identity | null): UserAccess {
  return new UserAccess(auth, leases, identity ?? UNAUTHENTICATED)
}

class UserAccess implements Access {
  readonly #auth: AuthStore
  readonly #leases: Leases
  readonly #identity: Identity

  constructor(auth: AuthStore, leases: Leases, identity: Identity) {
    this.#auth = auth
    this.#leases = leases
    this.#identity = identity
  }

  user(): Refusal {
    if (!this.#auth.enabled) return null
    const { user } = this.#identity
    if (user === '') return 'USER_EMPTY'
    return this.#auth.user(user) === null ? 'PERMISSION_DENIED' : null
  }

  root(): Refusal {
    if (!this.#auth.enabled) return null
    return this.user() ?? (this.#hasRole(ROOT) ? null : 'PERMISSION_DENIED')
  }

  read(interval: KeyInterval): Refusal {
    return this.#check('read', toBounds(interval))
  }

  write(interval: KeyInterval): Refusal {
    return this.#check('write', toBounds(interval))
  }

  /**
   * Revoking a lease deletes its keys, so attaching a key requires write permission on all keys of
   * the lease.
   */
  put({ key, lease, prevKv }: PutRequest): Refusal {
    const bounds = toBounds({ key, rangeEnd: NO_END })
    const refusal = this.#check('write', bounds) ?? (lease === 0n ? null : this.#checkAttach(lease))
    return refusal ?? (prevKv ? this.#check('read', bounds) : null)
  }

  deleteRange(request: DeleteRangeRequest): Refusal {
    const bounds = toBounds(request)
    return this.#check('write', bounds) ?? (request.prevKv ? this.#check('read', bounds) : null)
  }

  txn({ compare, success, failure }: TxnRequest): Refusal {
    return (
      firstError(compare, (each) => this.read(each)) ??
      firstError(success, (each) => this.#operation(each)) ??
      firstError(failure, (each) => this.#operation(each))
    )
  }

  keysOfLease(id: bigint, type: 'read' | 'write'): Refusal {
    if (!this.#auth.enabled) return null
    const refusal = this.user()
    if (refusal !== null || this.#hasRole(ROOT)) return refusal
    return firstError(this.#leases.keysOf(id), (key) => this.#check(type, single(key)))
  }

  seeUser(name: string): Refusal {
    const refusal = this.root()
    return name === this.#identity.user && name !== '' ? this.user() : refusal
  }

  seeRole(name: string): Refusal {
    const refusal = this.root()
    return this.#hasRole(name) ? this.user() : refusal
  }

  /** Checks every command of the log, so that none can be forgotten. */
  command(command: KvCommand): Refusal {
    switch (command.type) {
      case 'put':
        return this.put(command.request)
      case 'delete-range':
        return this.deleteRange(command.request)
      case 'txn':
        return this.txn(command.request)
      case 'compact':
      case 'alarm':
      case 'downgrade':
        return this.root()
      case 'lease-grant':
        return this.user()
      case 'lease-revoke':
        // With a renewal, it is a lease expiry requested by the leader.
        return command.request.renewal === 0 ? this.keysOfLease(command.request.id, 'write') : null
      case 'auth':
        return command.request.type === 'authenticate' ? null : this.root()
      // Requested by members without an identity. Renewals were authorized before they were batched
      // in one entry.
      case 'publish-member':
      case 'lease-renew':
      case 'lease-checkpoint':
      case 'forget-members':
      case 'new-cluster':
        return null
    }
  }

  #operation(operation: Operation): Refusal {
    switch (operation.type) {
      case 'range':
        return this.read(operation.request)
      case 'put':
        return this.put(operation.request)
      case 'delete-range':
        return this.deleteRange(operation.request)
      case 'txn':
        return this.txn(operation.request)
    }
  }

  #checkAttach(lease: bigint): Refusal {
    if (this.#hasRole(ROOT)) return null
    return firstError(this.#leases.keysOf(lease), (key) => this.#check('write', single(key)))
  }

  #check(type: 'read' | 'write', bounds: Bounds): Refusal {
    const auth = this.#auth
    if (!auth.enabled) return null
    const { user: name, revision } = this.#identity
    if (revision === 0) return 'USER_EMPTY'
    if (revision < auth.revision) return 'AUTH_REVISION_OLD'
    const user = auth.user(name)
    if (user === null) return 'PERMISSION_DENIED'
    if (user.roles.includes(ROOT)) return null
    return auth.resolvePermissions(user)[type].covers(bounds) ? null : 'PERMISSION_DENIED'
  }

  #hasRole(role: string): boolean {
    return this.#auth.user(this.#identity.user)?.roles.includes(role) === true
  }
}

const NO_END = new Uint8Array(0)

function single(key: Key): Bounds {
  return { from: key, to: `${key}\0`, single: true }
}

function firstError<T>(list: Iterable<T>, refusalOf: (each: T) => Refusal): Refusal {
  for (const each of list) {
    const refusal = refusalOf(each)
    if (refusal !== null) return refusal
  }
  return null
}
