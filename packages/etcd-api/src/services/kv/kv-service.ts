/** etcdserverpb.KV: range, put, delete, transactions and compaction. */
import { type Init, type RequestOf, type ResponseOf, toSafeInteger } from '@coracle/etcd-protocol'
import type * as wire from '@coracle/etcd-protocol/wire'
import {
  type CooperativeKvStateMachine,
  encodeCommand,
  type TxnRequest,
} from '@coracle/kv-state-machine'
import { putCost, taskScheduler } from '@coracle/kv-state-machine/internal'
import { nextTurn } from '@coracle/raft-core/internal'
import type { Call, Cancellable } from '../call/call.ts'
import type { ServiceContext } from '../context/context.ts'
import { checkWritable } from '../context/following.ts'
import { type Method, serverStream, unary } from '../context/method.ts'
import { outcome, succeeded } from '../call/outcome.ts'
import { type Quota, quota, txnCost } from '../context/quota.ts'
import { withPairs } from './deferred-pairs.ts'
import {
  deleteRangeRequest,
  isLongTxn,
  isReadOnly,
  isSerializable,
  longTxnRequest,
  putRequest,
  rangeRequest,
  txnRequest,
} from '../../protocol/kv-requests.ts'
import { deleteRangeResponse, putResponse, rangeResponse, txnResponse } from './kv-responses.ts'
import { rangeChunks, checkStreamable } from './range-stream.ts'

export function kvService(context: ServiceContext): Record<string, Method> {
  const backendQuota = quota(context)
  const { stateMachine, environment } = context.options
  const store = stateMachine.cooperative(environment)
  const onLearner = (request: wire.RangeRequest): boolean => request.serializable
  return {
    Range: unary(range(context, store), { onLearner }),
    RangeStream: serverStream(rangeStream(context, store)),
    Put: unary(put(context, backendQuota)),
    DeleteRange: unary(deleteRange(context)),
    Txn: unary(txn(context, store, backendQuota)),
    Compact: unary(compact(context, store)),
  }
}

type Handler<Path extends keyof wire.Methods> = (
  request: RequestOf<Path>,
  call: Call,
) => ResponseOf<Path> | Promise<ResponseOf<Path>>

/**
 * Handles a Range request. A serializable read is served immediately, and a linearizable read first
 * waits for this member to catch up with the leader.
 */
function range(
  context: ServiceContext,
  store: CooperativeKvStateMachine,
): Handler<'etcdserverpb.KV/Range'> {
  return (request, call) => {
    const converted = rangeRequest(request)
    const respond = (): Init<wire.RangeResponse> | Promise<Init<wire.RangeResponse>> => {
      const { appliedTerm } = context.leadership
      return whenRead(store.range(converted, call), (read) => {
        const result = succeeded(read)
        return rangeResponse(context.header(result.revision, appliedTerm), result)
      })
    }
    return request.serializable ? respond() : context.readBarrier(call).then(respond)
  }
}

/**
 * Passes a read result to the callback. Small results are handled synchronously, to avoid the cost
 * of a promise.
 */
function whenRead<Result, Answer>(
  result: Result | Promise<Result>,
  respond: (result: Result) => Answer,
): Answer | Promise<Answer> {
  return result instanceof Promise ? result.then(respond) : respond(result)
}

function rangeStream(context: ServiceContext, store: CooperativeKvStateMachine) {
  const { limits, environment } = context.options
  return async function* respond(
    request: wire.RangeRequest,
    call: Cancellable,
  ): AsyncGenerator<Init<wire.RangeStreamResponse>> {
    const converted = rangeRequest(request)
    checkStreamable(converted)
    if (!request.serializable) await context.readBarrier(call)
    const { appliedTerm } = context.leadership
    const result = succeeded(await store.range(converted, call))
    const header = context.header(result.revision, appliedTerm)
    const chunks = rangeChunks(header, result, limits.maxRequestBytes)
    for await (const chunk of chunks) {
      yield chunk
      await nextTurn(environment)
    }
  }
}

function put(context: ServiceContext, backendQuota: Quota): Handler<'etcdserverpb.KV/Put'> {
  return (request, call) => {
    checkWritable(context, call)
    backendQuota.check(putCost(request))
    const command = encodeCommand({ type: 'put', request: putRequest(request) })
    return context
      .propose(command, call)
      .then((applied) =>
        whenRead(withPairs(outcome(applied, 'put'), call), (result) =>
          putResponse(context.header(result.revision), result),
        ),
      )
  }
}

/** Deletions are allowed when the quota is exceeded, since they free space. */
function deleteRange(context: ServiceContext): Handler<'etcdserverpb.KV/DeleteRange'> {
  return (request, call) => {
    checkWritable(context, call)
    const converted = deleteRangeRequest(request)
    const command = encodeCommand({ type: 'delete-range', request: converted })
    return context
      .propose(command, call)
      .then((applied) =>
        whenRead(withPairs(outcome(applied, 'delete-range'), call), (result) =>
          deleteRangeResponse(context.header(result.revision), result),
        ),
      )
  }
}

/** Read-only transactions bypass the log. All other transactions are replicated. */
function txn(
  context: ServiceContext,
  store: CooperativeKvStateMachine,
  backendQuota: Quota,
): Handler<'etcdserverpb.KV/Txn'> {
  const { limits, environment } = context.options
  const scheduler = taskScheduler(environment)
  return (request, call) => {
    backendQuota.check(txnCost(request))
    const converted = isLongTxn(request)
      ? scheduler.run(longTxnRequest(request, limits.maxTxnOps))
      : txnRequest(request, limits.maxTxnOps)
    return converted instanceof Promise
      ? converted.then((whole) => execute(request, whole, call))
      : execute(request, converted, call)
  }

  function execute(
    request: wire.TxnRequest,
    converted: TxnRequest,
    call: Call,
  ): ReturnType<Handler<'etcdserverpb.KV/Txn'>> {
    if (isReadOnly(converted)) {
      const respond = (): Init<wire.TxnResponse> | Promise<Init<wire.TxnResponse>> => {
        const { appliedTerm } = context.leadership
        return whenRead(store.readTxn(converted, call), (read) => {
          const result = succeeded(read)
          return txnResponse(context.header(result.revision, appliedTerm), result)
        })
      }
      return isSerializable(request) ? respond() : context.readBarrier(call).then(respond)
    }
    checkWritable(context, call)
    const command = encodeCommand({ type: 'txn', request: converted })
    return context
      .propose(command, call)
      .then((applied) =>
        whenRead(withPairs(outcome(applied, 'txn'), call), (result) =>
          txnResponse(context.header(result.revision), result),
        ),
      )
  }
}

/** If `physical` is set, responds only after this member has removed the compacted data. */
function compact(
  context: ServiceContext,
  store: CooperativeKvStateMachine,
): Handler<'etcdserverpb.KV/Compact'> {
  return (request, call) => {
    checkWritable(context, call)
    const revision = toSafeInteger(request.revision)
    const command = encodeCommand({ type: 'compact', request: { revision } })
    return context.propose(command, call).then(async (applied) => {
      const result = outcome(applied, 'compact')
      if (request.physical) await store.finishCompaction()
      return { header: context.header(result.revision) }
    })
  }
}
