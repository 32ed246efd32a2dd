/** The RPC layer used by all client APIs. Invokes methods by name over a transport. */
import { Code } from '@coracle/etcd-protocol'
import { EtcdError } from '@coracle/etcd-protocol/errors'
import { interruptible, onAbort } from './abort.ts'
import { Attempts, type Shared } from './attempts.ts'
import type { Carrier } from './carrier.ts'
import type { Environment } from './environment.ts'
import { Login } from './login.ts'
import type { Path, Request, Response } from './methods.ts'
import type { CallOptions, Settings } from './options.ts'

type Preparation = (attempts: Attempts) => Promise<void>

export class Caller implements Shared {
  readonly carrier: Carrier
  readonly environment: Environment
  readonly settings: Settings
  readonly login: Login | null
  readonly ended: AbortSignal
  readonly #end = new AbortController()
  readonly #leaveCarrier: () => void
  #closed: Promise<void> | undefined

  constructor(carrier: Carrier, environment: Environment, settings: Settings) {
    this.carrier = carrier
    this.environment = environment
    this.settings = settings
    this.login = settings.user === null ? null : new Login(settings.user, settings.metadata)
    this.ended = this.#end.signal
    // Keep the abort listener installed, so that sequential calls do not each add and remove it.
    onAbort(this.ended, () => {})
    this.#leaveCarrier = onAbort(carrier.ended, () => this.#end.abort(carrier.ended?.reason))
  }

  /** Whether the user has closed the client. */
  get isClosed(): boolean {
    return this.#closed !== undefined
  }

  /** `names` lists the options of a method that has more than those of every call. */
  begin(options: CallOptions = {}, names?: readonly string[]): Attempts {
    return new Attempts(this, options, names)
  }

  async call<P extends Path>(
    path: P,
    request: Request<P>,
    options?: CallOptions,
    names?: readonly string[],
  ): Promise<Response<P>> {
    using attempts = this.begin(options, names)
    return await attempts.call(path, request)
  }

  /**
   * Calls a server-streaming method. Retries and the deadline apply only until the first response.
   * `prepare` runs before each attempt, and makes a call that must reach the same member.
   */
  stream<P extends Path>(
    path: P,
    request: Request<P>,
    options?: CallOptions,
    prepare?: Preparation,
  ): AsyncIterable<Response<P>> {
    return interruptible((left) => this.#responses(path, request, left, options, prepare))
  }

  close(): Promise<void> {
    this.#leaveCarrier()
    this.#end.abort(new EtcdError(Code.CANCELLED, 'the client is closed'))
    return (this.#closed ??= this.carrier.close())
  }

  async *#responses<P extends Path>(
    path: P,
    request: Request<P>,
    left: AbortSignal,
    options?: CallOptions,
    prepare?: Preparation,
  ): AsyncGenerator<Response<P>, void> {
    using attempts = this.begin(options)
    attempts.endWith(left)
    let hasBegun = false
    for (;;) {
      try {
        if (prepare) await prepare(attempts)
        const prepared = attempts.connection
        const stream = await attempts.open(path, request)
        if (prepare && stream.connection !== prepared)
          throw new EtcdError(Code.UNAVAILABLE, 'the connection changed before the stream began')
        for (let next = await stream.next(); next !== null; next = await stream.next()) {
          hasBegun = true
          attempts.established()
          yield next
        }
        return
      } catch (error) {
        if (left.aborted) return
        if (hasBegun) throw attempts.fail(error)
        await attempts.recover(error)
      }
    }
  }
}
