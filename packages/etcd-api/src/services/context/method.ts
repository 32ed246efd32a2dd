/**
 * Method definitions and the interceptors that run before every call. A service is a plain object
 * of handlers, each of which takes a decoded request and returns a response. Wrapping a handler in
 * the interceptors produces an {@link Rpc} that any transport can call.
 */
import type { MethodSchema } from '@coracle/etcd-protocol'
import { type Rule, findRule } from '../access/method-permissions.ts'
import type { Authorizer, Permit } from '../access/authorization.ts'
import * as errors from '../../protocol/errors.ts'
import type { EtcdError } from '../../protocol/errors.ts'
import type { InitialSync } from './initial-sync.ts'
import type { Call, DuplexCall } from '../call/call.ts'
import type { Leadership } from '../call/leadership.ts'
import type { OpenStreams } from '../call/open-streams.ts'

export type UnaryHandler<Request, Response> = (
  request: Request,
  call: Call,
) => Response | Promise<Response>

/** Yields responses, subject to client backpressure. */
export type StreamHandler<Request, Response> = (
  request: Request,
  call: Call,
) => AsyncIterable<Response>

/**
 * The handler of a bidirectional stream. Its second argument checks permissions for an incoming
 * request.
 */
export type DuplexHandler<Request, Response> = (
  call: DuplexCall<Request, Response>,
  permit: Permit<Request>,
) => void

/** The implementation of an RPC method. Unimplemented methods return the UNIMPLEMENTED status. */
export type Method =
  | {
      readonly kind: 'unary'
      readonly handle: UnaryHandler<never, object>
      readonly onLearner: LearnerRule
      readonly duringStartup: StartupRule
    }
  | {
      readonly kind: 'server-stream'
      readonly handle: StreamHandler<never, object>
      readonly onLearner: LearnerRule
      readonly duringStartup: StartupRule
    }
  | { readonly kind: 'duplex'; readonly handle: DuplexHandler<never, never> }

/** Returns whether a learner may serve the request. As in etcd, learners reject most requests. */
type LearnerRule = (request: never) => boolean

/** Returns the promise that a request must wait for before the initial sync, or null if none. */
type StartupRule = (sync: InitialSync, call: Call) => Promise<void> | null

const awaitSync: StartupRule = (sync, call) => sync.wait(call)

interface MethodOptions<Request> {
  /** Whether a learner can serve the request. Default: false. */
  readonly onLearner?: (request: Request) => boolean
  /** Applies until the member has caught up with a leader. Default: the request waits for that. */
  readonly duringStartup?: StartupRule
}

export function unary<Request, Response extends object>(
  handle: UnaryHandler<Request, Response>,
  { onLearner = () => false, duringStartup = awaitSync }: MethodOptions<Request> = {},
): Method {
  return { kind: 'unary', handle, onLearner, duringStartup }
}

export function serverStream<Request, Response extends object>(
  handle: StreamHandler<Request, Response>,
  { onLearner = () => false, duringStartup = awaitSync }: MethodOptions<Request> = {},
): Method {
  const untyped = handle as StreamHandler<never, object>
  return { kind: 'server-stream', handle: untyped, onLearner, duringStartup }
}

/**
 * Defines a bidirectional streaming method. As in etcd, learners reject such methods. The handler
 * may write pre-encoded messages.
 */
export function duplex<Request, Response extends object>(
  handle: DuplexHandler<Request, Response>,
): Method {
  return { kind: 'duplex', handle: handle as unknown as DuplexHandler<never, never> }
}

/**
 * A method that a transport can call. The transport passes the decoded request, or an EtcdError if
 * decoding failed. The method may return or throw synchronously, to avoid the cost of a promise.
 * Every failure is an {@link EtcdError}.
 */
export type Rpc =
  | {
      readonly kind: 'unary'
      readonly schema: MethodSchema
      call(request: object, call: Call): object | Promise<object>
    }
  | {
      readonly kind: 'server-stream'
      readonly schema: MethodSchema
      call(request: object, call: Call): AsyncIterable<object>
    }
  | {
      readonly kind: 'duplex'
      readonly schema: MethodSchema
      call(call: DuplexCall<object, object>): void
    }

interface RpcContext {
  readonly leadership: Leadership
  readonly isRestricted: boolean
  readonly initialSync: InitialSync
  readonly streams: OpenStreams
  readonly authorizer: Authorizer
}

/** Wraps a handler with the interceptors. Methods without a handler return UNIMPLEMENTED. */
export function toRpc(schema: MethodSchema, method: Method | undefined, context: RpcContext): Rpc {
  const rule = findRule(schema)
  switch (method?.kind) {
    case undefined:
      return unimplemented(schema)
    case 'unary':
      return { kind: 'unary', schema, call: unaryCall(method, rule, context) }
    case 'server-stream':
      return { kind: 'server-stream', schema, call: streamCall(method, rule, context) }
    case 'duplex':
      return { kind: 'duplex', schema, call: duplexCall(method, rule, context) }
  }
}

function unaryCall(
  method: Extract<Method, { kind: 'unary' }>,
  rule: Rule,
  context: RpcContext,
): Extract<Rpc, { kind: 'unary' }>['call'] {
  const { handle, onLearner } = method
  const { authorizer } = context
  const execute = (request: object, call: Call): object | Promise<object> => {
    const refused = findRejection(request, call, onLearner, context)
    if (refused !== null) throw refused
    try {
      const answer = authorizer.run(rule, request, call, () => handle(request as never, call))
      return answer instanceof Promise ? answer.catch(rethrow) : answer
    } catch (error) {
      throw errors.unexpected(error)
    }
  }
  return (request, call) => {
    const waiting = holdDuringStartup(method, request, call, context)
    return waiting === null ? execute(request, call) : waiting.then(() => execute(request, call))
  }
}

/** Returns the promise that a request must wait for, or null if it can be served or rejected now. */
function holdDuringStartup(
  { onLearner, duringStartup }: Exclude<Method, { kind: 'duplex' }>,
  request: object,
  call: Call,
  context: RpcContext,
): Promise<void> | null {
  const { initialSync } = context
  if (initialSync.isDone || request instanceof errors.EtcdError) return null
  // A restarted member may stay without a leader, so let clients that require one fail over.
  if (initialSync.hasData) {
    const refused = findRejection(request, call, onLearner, context)
    if (refused !== null) throw refused
  }
  return duringStartup(initialSync, call)
}

function rethrow(error: unknown): never {
  throw errors.unexpected(error)
}

function streamCall(
  method: Extract<Method, { kind: 'server-stream' }>,
  rule: Rule,
  context: RpcContext,
): Extract<Rpc, { kind: 'server-stream' }>['call'] {
  const { handle, onLearner } = method
  const { authorizer } = context
  return async function* messages(request, call) {
    await holdDuringStartup(method, request, call, context)
    const refused = findRejection(request, call, onLearner, context)
    if (refused !== null) throw refused
    // Generators are lazy. A handler chooses the state that it reads when it produces its first
    // message, so that step is the one to authorize.
    const responses = handle(request as never, call)[Symbol.asyncIterator]()
    try {
      const first = await authorizer.run(rule, request, call, () => responses.next())
      for (let next = first; !next.done; next = await responses.next()) yield next.value
    } catch (error) {
      throw errors.unexpected(error)
    } finally {
      await responses.return?.()
    }
  }
}

function duplexCall(
  { handle }: Extract<Method, { kind: 'duplex' }>,
  rule: Rule,
  context: RpcContext,
): Extract<Rpc, { kind: 'duplex' }>['call'] {
  const { initialSync, streams, authorizer } = context
  return (call) => {
    const refused = findRejection(null, call, () => false, context)
    if (refused !== null) return call.end(refused)
    const permit = authorizer.createPermit(rule, call)
    handle(call, initialSync.isDone ? permit : afterInitialSync(initialSync, permit, call))
    streams.add(call)
  }
}

/**
 * Wraps a stream's permission check so that requests wait until this member has caught up with the
 * leader.
 */
function afterInitialSync(
  initialSync: InitialSync,
  permit: Permit<never>,
  call: Call,
): Permit<never> {
  return (request) =>
    initialSync.isDone
      ? permit(request)
      : initialSync.wait(call).then(
          () => permit(request),
          (error: unknown) => {
            throw errors.retryable(error)
          },
        )
}

/** Runs etcd's interceptor checks before the request reaches a handler. */
function findRejection(
  request: object | null,
  call: Call,
  onLearner: LearnerRule,
  { leadership, isRestricted }: RpcContext,
): EtcdError | null {
  if (request instanceof errors.EtcdError) return request
  if (isRestricted && !onLearner(request as never)) return errors.notSupportedForLearner
  if (leadership.isLeaderless && call.metadata('hasleader') === 'true') return errors.noLeader
  return null
}

function unimplemented(schema: MethodSchema): Rpc {
  const error = errors.unimplemented(schema.service, schema.method)
  const refuse = (): never => {
    throw error
  }
  if (schema.requestStream) return { kind: 'duplex', schema, call: (call) => call.end(error) }
  return { kind: schema.responseStream ? 'server-stream' : 'unary', schema, call: refuse }
}
