/** The duration of requests that read the store or go through the log, as in etcd 3.7. */
import type { MethodSchema } from '@coracle/etcd-protocol'
import type { TxnRequest } from '@coracle/etcd-protocol/wire'
import type { Registry } from 'prom-client'
import type { Rpc } from '../context/method.ts'
import { EtcdError } from '../../protocol/errors.ts'
import { FastHistogram, fastHistograms } from './fast-histogram.ts'
import { SHORT_SECONDS } from './histograms.ts'

const SAME_NAMES = ['Range', 'Put', 'DeleteRange', 'Txn', 'LeaseGrant', 'LeaseRevoke', 'Alarm']

/** Returns a function that wraps a method to measure its calls. `now` is in milliseconds. */
export function requestTimes(registry: Registry, now: () => number): (rpc: Rpc) => Rpc {
  const series: (readonly [FastHistogram, { type: string; success: string }])[] = []
  const description = {
    name: 'etcd_server_request_duration_seconds',
    help: 'Duration of requests.',
  }
  fastHistograms(registry, description, () => series)
  const observerFor = (type: string): ((startedAt: number, isSuccess: boolean) => void) => {
    const [succeeded, failed] = [new FastHistogram(SHORT_SECONDS), new FastHistogram(SHORT_SECONDS)]
    series.push([succeeded, { type, success: 'true' }], [failed, { type, success: 'false' }])
    return (startedAt, isSuccess) =>
      (isSuccess ? succeeded : failed).observe((now() - startedAt) / 1_000)
  }
  const readOnlyTxns = observerFor('ReadonlyTxn')
  return (rpc) => {
    const type = toRequestType(rpc.schema)
    if (type === null || rpc.kind !== 'unary') return rpc
    const usual = observerFor(type)
    const call: typeof rpc.call = (request, context) => {
      // A malformed request arrives as an EtcdError.
      if (request instanceof EtcdError) return rpc.call(request, context)
      const observe = type === 'Txn' && onlyReads(request as TxnRequest) ? readOnlyTxns : usual
      const startedAt = now()
      let answer: object | Promise<object>
      try {
        answer = rpc.call(request, context)
      } catch (error) {
        observe(startedAt, false)
        throw error
      }
      if (answer instanceof Promise)
        answer.then(
          () => observe(startedAt, true),
          () => observe(startedAt, false),
        )
      else observe(startedAt, true)
      return answer
    }
    return { ...rpc, call }
  }
}

/** Returns etcd's request type label, or null if etcd does not time this method. */
function toRequestType({ service, method }: MethodSchema): string | null {
  if (service === 'etcdserverpb.Auth') return method.startsWith('Auth') ? method : `Auth${method}`
  if (method === 'Compact') return 'Compaction'
  return SAME_NAMES.includes(method) ? method : null
}

function onlyReads({ success, failure }: TxnRequest): boolean {
  return [success, failure].every((branch) => branch.every(({ request_range }) => request_range))
}
