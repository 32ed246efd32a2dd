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
import type { InitialSync } from '../call/initial-sync.ts'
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
      readonly beforeInitialSync: boolean
    }
  | {
      readonly kind: 'server-stream'
      readonly handle: StreamHandler<never, object>
      readonly onLearner: LearnerRule
      readonly beforeInitialSync: boolean
    }
  | { readonly kind: 'duplex'; readonly handle: DuplexHandler<never, never> }

/** Returns whether a learner may serve the request. As in etcd, learners reject most requests. */
type LearnerRule = (request: never) => boolean

interface MethodOptions<Request> {
  /** Whether a learner can serve the request. Default: false. */
  readonly onLearner?: (request: Request) => boolean
  /**
   * Whether a new member serves this method before it has caught up with the leader. Default:
   * false.
   */
  readonly beforeInitialSync?: boolean
}

export function unary<Request, Response extends object>(
  handle: UnaryHandler<Request, Response>,
  { onLearner = () => false, beforeInitialSync = false }: MethodOptions<Request> = {},
): Method {
  return { kind: 'unary', handle, onLearner, beforeInitialSync }
}

export function serverStream<Request, Response extends object>(
  handle: StreamHandler<Request, Response>,
  { onLearner = () => false, beforeInitialSync = false }: MethodOptions<Request> = {},
): Method {
  const untyped = handle as StreamHandler<never, object>
  return { kind: 'server-stream', handle: untyped, onLearner, beforeInitialSync }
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
  { handle, onLearner, beforeInitialSync }: Extract<Method, { kind: 'unary' }>,
  rule: Rule,
  context: RpcContext,
): Extract<Rpc, { kind: 'unary' }>['call'] {
  const { initialSync, authorizer } = context
  const execute = (request: object, call: Call): object | Promise<object> => {
    const refused = findRejection(request, call, onLearner, context)
    if (refused !== null) throw refused
    try {
      const answer = authorizer.isDisabled
        ? handle(request as never, call)
        : authorizer.run(rule, request, call, () => handle(request as never, call))
      return answer instanceof Promise ? answer.catch(rethrow) : answer
    } catch (error) {
      throw errors.unexpected(error)
    }
  }
  return (request, call) =>
    beforeInitialSync || initialSync.isDone
      ? execute(request, call)
      : initialSync.wait(call).then(() => execute(request, call))
}

function rethrow(error: unknown): never {
  throw errors.unexpected(error)
}

function streamCall(
  { handle, onLearner, beforeInitialSync }: Extract<Method, { kind: 'server-stream' }>,
  rule: Rule,
  context: RpcContext,
): Extract<Rpc, { kind: 'server-stream' }>['call'] {
  const { initialSync, authorizer } = context
  return async function* messages(request, call) {
    if (!beforeInitialSync && !initialSync.isDone) await initialSync.wait(call)
    const refused = findRejection(request, call, onLearner, context)
    if (refused !== null) throw refused
    try {
      yield* authorizer.isDisabled
        ? handle(request as never, call)
        : await authorizer.run(rule, request, call, () =>
            withFirstRead(handle(request as never, call)),
          )
    } catch (error) {
      throw errors.unexpected(error)
    }
  }
}

/**
 * Reads a stream's first message immediately. Generators are lazy, so otherwise the store would be
 * read after the permission check had finished, when permissions might have changed.
 */
async function withFirstRead(messages: AsyncIterable<object>): Promise<AsyncIterable<object>> {
  const iterator = messages[Symbol.asyncIterator]()
  const first = await iterator.next()
  return (async function* rest() {
    try {
      for (let next = first; !next.done; next = await iterator.next()) yield next.value
    } finally {
      await iterator.return?.()
    }
  })()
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
