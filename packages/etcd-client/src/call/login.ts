/** Manages the auth token shared by a client's calls. */
import { authNotEnabled } from '@coracle/etcd-protocol/errors'
import type { AuthenticateResponse } from '@coracle/etcd-protocol/wire'
import { detached } from './async-context.ts'
import type { Connection, Metadata } from './carrier.ts'
import { is } from './client-error.ts'
import { methodOf } from './methods.ts'
import type { User } from './options.ts'

export class Login {
  /** Null if the client needs to authenticate. Empty if authentication is disabled. */
  credentials: Metadata | null = null
  readonly #user: User
  readonly #metadata: Metadata
  /**
   * Keyed by connection, so that an unresponsive member does not block calls that have failed over.
   */
  readonly #pending = new Map<Connection, Promise<void>>()

  constructor(user: User, metadata: Metadata) {
    this.#user = user
    this.#metadata = { hasleader: 'true', ...metadata }
  }

  /**
   * Authenticates once. Concurrent calls are coalesced, because each login costs the server a
   * bcrypt hash.
   */
  renew(connection: Connection): Promise<void> {
    const pending =
      this.#pending.get(connection) ??
      detached(() => this.#authenticate(connection).finally(() => this.#pending.delete(connection)))
    this.#pending.set(connection, pending)
    return pending
  }

  /** Invalidates rejected credentials, unless another call has already refreshed them. */
  expire(refused: Metadata | null): void {
    if (this.credentials === refused) this.credentials = null
  }

  async #authenticate(connection: Connection): Promise<void> {
    const method = methodOf('etcdserverpb.Auth/Authenticate')
    try {
      const { response } = connection.call(
        method,
        method.requests.encode(this.#user),
        this.#metadata,
      )
      this.credentials = { token: ((await response) as AuthenticateResponse).token }
    } catch (error) {
      if (!is(error, authNotEnabled)) throw error
      this.credentials = {}
    }
  }
}
