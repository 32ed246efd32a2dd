/**
 * Authenticates and authorizes calls when authentication is enabled.
 *
 * This member's permissions may be out of date, so before denying a request it catches up with the
 * leader and checks again. That is impossible when there is no leader. In that case, unary calls
 * are simply denied. Streams fail with a retryable error, because clients treat a denial on a
 * stream as permanent.
 */
import type { Identity } from '@coracle/kv-state-machine'
import type { Call, Cancellable } from '../call/call.ts'
import type { Leadership } from '../call/leadership.ts'
import type { ResolvedOptions } from '../options/options.ts'
import * as errors from '../../protocol/errors.ts'
import { EtcdError, kvError } from '../../protocol/errors.ts'
import type { Check, Rule } from './method-permissions.ts'
import { type Caller, toAuthVersion } from './stream-permissions.ts'
import type { Tokens } from './tokens.ts'

/**
 * Checks permission for one request on a stream. The result is null if the request is allowed, or
 * an error if it is denied. If the check itself fails temporarily, the promise rejects, and the
 * stream is closed so that the client reconnects.
 */
export type Permit<Request> = (request: Request) => null | Promise<EtcdError | null>

export interface Authorizer {
  /** True if authentication is disabled. */
  readonly isDisabled: boolean
  /** Runs `execute` if the rule permits the call. Rejects with an EtcdError if not. */
  run<Answer>(
    rule: Rule,
    request: object,
    call: Call,
    execute: () => Answer | Promise<Answer>,
  ): Answer | Promise<Answer>
  /** Creates the per-request authorization check for a stream. */
  createPermit(rule: Rule, call: Call): Permit<never>
  /**
   * Rejects with an EtcdError if the caller is unauthenticated. Returns null if authentication is
   * disabled.
   */
  checkCaller(call: Call): Promise<void> | null
  /** The authenticated identity; null if authentication is disabled or the client sent no credentials. */
  findIdentity(call: Cancellable): Identity | null
  /**
   * Like `findIdentity`, but also returns the user's password hash. Streams use the hash to detect
   * a later password change.
   */
  findCaller(call: Cancellable): Caller | null
  /**
   * Authenticates the call again after users or roles have changed. Resolves with true if this produced
   * a newer auth revision, in which case the request can be retried. Rejects if the token was revoked.
   */
  reauthenticate(call: Cancellable): Promise<boolean>
}

interface AuthorizerContext {
  readonly options: ResolvedOptions
  readonly leadership: Leadership
  readonly tokens: Tokens
  /**
   * Waits until this member has caught up with the leader, so that local reads are linearizable.
   * Rejects with an EtcdError.
   */
  readBarrier(call: Cancellable): Promise<unknown>
}

export function authorizer(context: AuthorizerContext): Authorizer {
  return new CallAuthorizer(context)
}

class CallAuthorizer implements Authorizer {
  readonly #context: AuthorizerContext
  /**
   * The authenticated user of each call. A WeakMap is used so that the transports' call objects
   * need no authentication fields.
   */
  readonly #callers = new WeakMap<Cancellable, Caller & { readonly call: Call }>()

  constructor(context: AuthorizerContext) {
    this.#context = context
  }

  get isDisabled(): boolean {
    return !this.#context.options.stateMachine.auth.enabled
  }

  findIdentity(call: Cancellable): Identity | null {
    return this.isDisabled ? null : (this.#callers.get(call)?.identity ?? null)
  }

  findCaller(call: Cancellable): Caller | null {
    return this.#callers.get(call) ?? null
  }

  async reauthenticate(call: Cancellable): Promise<boolean> {
    const found = this.#callers.get(call)
    if (found === undefined) return false
    const identity = await this.#authenticate(found.call)
    return identity !== null && identity.revision > found.identity.revision
  }

  run<Answer>(
    rule: Rule,
    request: object,
    call: Call,
    execute: () => Answer | Promise<Answer>,
  ): Answer | Promise<Answer> {
    switch (rule.when) {
      case 'never':
        return execute()
      case 'applied':
        return after(this.#authenticateIfEnabled(call), () =>
          this.isDisabled || this.findIdentity(call) !== null
            ? execute()
            : this.#authorize(rule.check, request, call).then(execute),
        )
      case 'delegated':
        return after(this.#authenticateIfEnabled(call), execute)
      case 'before':
        return after(this.#catchUp(rule, call), () =>
          this.isDisabled ? execute() : this.#authorize(rule.check, request, call).then(execute),
        )
      case 'reading':
        return this.#read(rule, request, call, execute)
      case 'each-message':
        throw new TypeError('a unary method cannot have a rule for each message')
    }
  }

  createPermit(rule: Rule, call: Call): Permit<never> {
    if (rule.when !== 'each-message') throw new TypeError('a stream needs a rule for each message')
    return (request) => {
      const decision = after(this.#catchUp(rule, call), () =>
        this.isDisabled ? null : this.#confirmDenial(rule.check, request, call),
      )
      if (!(decision instanceof Promise)) return null
      return decision.catch((error: unknown) => {
        throw errors.retryable(error)
      })
    }
  }

  checkCaller(call: Call): Promise<void> | null {
    return this.isDisabled ? null : this.#checkUser(call)
  }

  async #checkUser(call: Call): Promise<void> {
    const refusal = await this.#confirmDenial((access) => access.user(), {}, call)
    if (refusal !== null) throw refusal
  }

  async #confirmDenial(check: Check, request: object, call: Call): Promise<EtcdError | null> {
    if (typeof (await this.#decide(check, request, call)) === 'number') return null
    await this.#context.readBarrier(call)
    const confirmed = await this.#decide(check, request, call)
    return typeof confirmed === 'number' ? null : confirmed
  }

  /** Applies to a leader too, because it may have been deposed and would then forward the call. */
  #catchUp(rule: { readonly catchesUp?: true }, call: Call): Promise<unknown> | null {
    return rule.catchesUp ? this.#context.readBarrier(call) : null
  }

  /**
   * Authorizes and executes a read. The state can advance while the read waits, so it may have to be
   * authorized again. Errors are held back too, because they can reveal revisions and names.
   */
  #read<Answer>(
    { check, writes, checkResponse }: Extract<Rule, { when: 'reading' }>,
    request: object,
    call: Call,
    execute: () => Answer | Promise<Answer>,
  ): Answer | Promise<Answer> {
    let version = 0
    const recheck = (): Promise<number> | null => {
      if (this.isDisabled || version === this.#version) return null
      if (writes?.(request as never, this.#context.options)) return null
      return this.#authorize(check, request, call)
    }
    const answer = this.isDisabled
      ? execute()
      : this.#authorize(check, request, call).then((authorized) => {
          version = authorized
          return execute()
        })
    if (!(answer instanceof Promise)) return answer
    const rechecked = answer.finally(recheck)
    if (checkResponse === undefined) return rechecked
    return rechecked.then(async (response) => {
      await this.#authorize(checkResponse, response as object, call)
      return response
    })
  }

  /** Returns the auth version at which the call was authorized. Rejects if it is denied. */
  async #authorize(check: Check, request: object, call: Call): Promise<number> {
    const { leadership } = this.#context
    const refusal = await this.#decide(check, request, call)
    if (typeof refusal === 'number') return refusal
    if (leadership.isLeaderless) throw refusal
    await this.#context.readBarrier(call)
    const confirmed = await this.#decide(check, request, call)
    if (typeof confirmed === 'number') return confirmed
    throw confirmed
  }

  /**
   * Returns the auth version if allowed, or the error if denied. Rejects on a transient
   * authentication failure.
   */
  async #decide(check: Check, request: object, call: Call): Promise<EtcdError | number> {
    const { stateMachine, limits } = this.#context.options
    try {
      const access = stateMachine.accessOf(await this.#authenticateIfEnabled(call))
      const code = check(access, request as never, { stateMachine, limits })
      return code === null ? this.#version : kvError(code)
    } catch (error) {
      if (error instanceof EtcdError && !errors.isTemporary(error)) return error
      throw error
    }
  }

  get #version(): number {
    return toAuthVersion(this.#context.options.stateMachine.auth)
  }

  get #revision(): number {
    return this.#context.options.stateMachine.auth.revision
  }

  /** Throws or rejects if the token is invalid. */
  #authenticateIfEnabled(call: Call): Identity | null | Promise<Identity | null> {
    return this.isDisabled ? null : this.#authenticate(call)
  }

  #authenticate(call: Call): Identity | null | Promise<Identity | null> {
    const token = readToken(call)
    if (token === undefined) {
      const identity = this.#identityOfCertificate(call)
      if (identity !== null) this.#callers.set(call, { call, identity, passwordHash: null })
      return identity
    }
    const identity = this.#context.tokens.identify(token, call)
    if (identity instanceof Promise) return identity.then((found) => this.#remember(call, found))
    return this.#remember(call, identity)
  }

  /**
   * Authenticates a call by its client certificate. Calls proxied by etcd's gRPC gateway are
   * excluded, because the certificate identifies the gateway rather than the user.
   */
  #identityOfCertificate(call: Call): Identity | null {
    const { commonName: user = '' } = call
    if (!this.#context.options.auth.clientCertificates || user === '') return null
    if (call.metadata('grpcgateway-accept') !== undefined) return null
    return { user, revision: this.#revision }
  }

  #remember(call: Call, identity: Identity | null): Identity {
    if (identity === null) throw errors.invalidAuthToken
    const { passwordHash = '' } = this.#context.options.stateMachine.auth.user(identity.user) ?? {}
    this.#callers.set(call, { call, identity, passwordHash })
    return identity
  }
}

/**
 * Reads the auth token from the call metadata. A `Bearer` prefix is accepted, as in etcd 3.6.13 and
 * later.
 */
function readToken(call: Call): string | undefined {
  return call.metadata('token') ?? call.metadata('authorization')?.replace(/^bearer /i, '')
}

function after<Answer>(
  found: unknown,
  execute: () => Answer | Promise<Answer>,
): Answer | Promise<Answer> {
  return found instanceof Promise ? found.then(execute) : execute()
}
