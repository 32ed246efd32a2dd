/**
 * Interceptors for the audit log and the slow request log. Internal and forwarded calls bypass
 * them, so each call is logged once, by the member that received it.
 */
import type { MethodSchema } from '@coracle/etcd-protocol'
import type { KvWork } from '@coracle/kv-state-machine'
import type { Registry } from 'prom-client'
import { EtcdError, unexpected } from '../../protocol/errors.ts'
import type { Authorizer, Permit } from '../access/authorization.ts'
import type { Call } from '../call/call.ts'
import type { ServiceContext } from '../context/context.ts'
import type { Method, Rpc } from '../context/method.ts'
import { auditor } from './auditor.ts'
import type { EndedCall } from './call-record.ts'
import { Redaction } from './redaction.ts'
import { canBeSlow, SlowRequests } from './slow-requests.ts'
import { findTopic, NO_TOPIC } from './subjects.ts'

export interface RequestLogs extends Disposable {
  /** Adds logging to a unary or server-streaming method. */
  observe(rpc: Rpc): Rpc
  /**
   * Adds audit logging to a bidirectional streaming method, by wrapping its per-request permission
   * check.
   */
  observePermits(schema: MethodSchema, method: Method | undefined): Method | undefined
  /** Wraps `Authorizer.checkCaller` to audit requests that are rejected before decoding. */
  readonly checkCaller: (call: Call, schema: MethodSchema) => ReturnType<Authorizer['checkCaller']>
  readonly noteWork: (work: KvWork, ms: number) => void
}

type Audit = (ended: EndedCall) => void
type UnaryRpc = Extract<Rpc, { kind: 'unary' }>
type StreamRpc = Extract<Rpc, { kind: 'server-stream' }>

/** Interceptors are installed only for enabled logs. */
export function requestLogs(context: ServiceContext, registry: Registry): RequestLogs {
  const { options, authorizer } = context
  const redaction = new Redaction(options)
  const audit = options.audit && auditor(options.audit, context, registry, redaction)
  const slow =
    options.slowRequests && new SlowRequests(options.slowRequests, context, registry, redaction)
  const now = (): number => options.environment.now()
  return {
    observe(rpc) {
      if (rpc.kind === 'server-stream' && audit) return { ...rpc, call: auditStream(rpc, audit) }
      const timed = canBeSlow(rpc.schema.method) ? slow : undefined
      if (rpc.kind !== 'unary' || !(audit ?? timed)) return rpc
      return { ...rpc, call: observeUnary(rpc, { audit, slow: timed, now }) }
    },
    observePermits(schema, method) {
      if (method?.kind !== 'duplex' || !audit) return method
      const handle: typeof method.handle = (call, permit) =>
        method.handle(call, auditPermit(permit, { schema, call, audit }))
      return { ...method, handle }
    },
    checkCaller(call, { method }) {
      const asked = { method, topic: NO_TOPIC, request: {}, call, peer: call.peer }
      const checking = authorizer.checkCaller(call)
      checking?.catch((error: unknown) => audit?.({ ...asked, result: unexpected(error) }))
      return checking
    },
    noteWork: (work, ms) => slow?.noteWork(work, ms),
    [Symbol.dispose]: () => slow?.[Symbol.dispose](),
  }
}

interface Observers {
  readonly audit: Audit | undefined
  readonly slow: SlowRequests | undefined
  readonly now: () => number
}

function observeUnary(rpc: UnaryRpc, { audit, slow, now }: Observers): UnaryRpc['call'] {
  const { method } = rpc.schema
  const topic = findTopic(method)
  return (request, call) => {
    // A malformed request arrives as an EtcdError and has no fields to log.
    if (request instanceof EtcdError) return rpc.call(request, call)
    const { peer } = call
    slow?.noteRequest(request)
    const startedAt = now()
    const end = (result: object): void => {
      audit?.({ method, topic, request, call, peer, result })
      if (slow !== undefined && now() - startedAt > slow.requestMs)
        slow.warnOfCall({ method, topic, request, call, peer, result }, startedAt)
    }
    let answer: object | Promise<object>
    try {
      answer = rpc.call(request, call)
    } catch (error) {
      end(unexpected(error))
      throw error
    }
    if (answer instanceof Promise) answer.then(end, (error: unknown) => end(unexpected(error)))
    else end(answer)
    return answer
  }
}

/**
 * Writes an audit record when a server stream sends its first response, and another if it fails.
 */
function auditStream(rpc: StreamRpc, audit: Audit): StreamRpc['call'] {
  const { method } = rpc.schema
  const topic = findTopic(method)
  return async function* messages(request, call) {
    if (request instanceof EtcdError) return yield* rpc.call(request, call)
    const asked = { method, topic, request, call, peer: call.peer }
    let isFirst = true
    try {
      for await (const message of rpc.call(request, call)) {
        if (isFirst) audit({ ...asked, result: message })
        isFirst = false
        yield message
      }
    } catch (error) {
      audit({ ...asked, result: unexpected(error) })
      throw error
    }
  }
}

/** Audits a duplex stream's first allowed request and every denied request. */
function auditPermit(
  permit: Permit<never>,
  { schema, call, audit }: { schema: MethodSchema; call: Call; audit: Audit },
): Permit<never> {
  const { method } = schema
  const asked = { method, topic: findTopic(method), call, peer: call.peer }
  let isFirst = true
  return (request) => {
    const decide = (refusal: EtcdError | null): EtcdError | null => {
      if (refusal !== null || isFirst) audit({ ...asked, request, result: refusal ?? {} })
      isFirst &&= refusal !== null
      return refusal
    }
    const deciding = permit(request)
    if (deciding === null) decide(null)
    return deciding?.then(decide) ?? null
  }
}
