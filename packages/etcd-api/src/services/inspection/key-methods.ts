/** Key inspection methods, served from the member's local state. */
import { toSafeInteger } from '@coracle/etcd-protocol'
import type * as wire from '@coracle/etcd-protocol/wire'
import type { KvUsage } from '@coracle/kv-state-machine'
import type { ServiceContext } from '../context/context.ts'
import { type Method, unary } from '../context/method.ts'

const MAX_RESULTS = 1_000

export function keyMethods(context: ServiceContext): Record<string, Method> {
  const { stateMachine, environment } = context.options
  const { inspect } = stateMachine.cooperative(environment)
  const options = { onLearner: () => true }
  return {
    Usage: unary(async (request: wire.PrefixRequest, call): Promise<wire.UsageResponse> => {
      if (request.linearizable) await context.readBarrier(call)
      const { total, children } = await inspect().usage(request.prefix, clampLimit(request), call)
      return { total: usageTo({ ...total, key: request.prefix }), children: children.map(usageTo) }
    }, options),
    Deletions: unary(async (request: wire.PrefixRequest, call): Promise<wire.DeletionsResponse> => {
      if (request.linearizable) await context.readBarrier(call)
      return {
        deletions: [...(await inspect().deletions(request.prefix, clampLimit(request), call))],
      }
    }, options),
    Versions: unary(async (request: wire.VersionsRequest, call): Promise<wire.VersionsResponse> => {
      if (request.linearizable) await context.readBarrier(call)
      const upTo = toSafeInteger(request.revision) || stateMachine.revision
      const versions: wire.KeyVersion[] = []
      for (const { revision, isDeletion } of inspect().versions(request.key, upTo))
        if (versions.push({ revision, is_deletion: isDeletion }) === clampLimit(request)) break
      return { versions, compact_revision: stateMachine.compactRevision }
    }, options),
  }
}

function clampLimit({ limit }: { readonly limit: number }): number {
  return Math.min(limit || MAX_RESULTS, MAX_RESULTS)
}

function usageTo({
  key,
  keys,
  liveBytes,
  historyBytes,
}: KvUsage & { readonly key: Uint8Array }): wire.PrefixUsage {
  return { key, keys, live_bytes: liveBytes, history_bytes: historyBytes }
}
