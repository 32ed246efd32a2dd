/** The token that all calls of a client share. */
import { authNotEnabled } from '@coracle/etcd-protocol/errors'
import type { AuthenticateResponse } from '@coracle/etcd-protocol/wire'
import { detached } from './async-context.ts'
import type { Connection, Metadata } from './carrier.ts'
import { is } from './client-error.ts'
import { methodOf } from './methods.ts'
import type { User } from './options.ts'

export class Login {
  /** Null if a login is due; without a token while the cluster asks for none. */
  credentials: Metadata | null = null
  readonly #user: User
  readonly #metadata: Metadata
  /** By connection, so that a silent member holds up no call that has moved on. */
  readonly #pending = new Map<Connection, Promise<void>>()

  constructor(user: User, metadata: Metadata) {
    this.#user = user
    this.#metadata = { hasleader: 'true', ...metadata }
  }

  /** Makes one attempt, or joins the one in progress: a login costs the member a bcrypt hash. */
  renew(connection: Connection): Promise<void> {
    const pending =
      this.#pending.get(connection) ??
      detached(() => this.#authenticate(connection).finally(() => this.#pending.delete(connection)))
    this.#pending.set(connection, pending)
    return pending
  }

  /** Forgets credentials that were refused, unless another call has renewed them already. */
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
