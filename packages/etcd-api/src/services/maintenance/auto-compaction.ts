/**
 * Auto-compaction of the key-value history, as with etcd's `--auto-compaction-mode`: the leader
 * proposes compactions through the log, like any client. Every member keeps track of the target
 * revision, so that a new leader continues where the last one stopped.
 */
import { encodeCommand, isFromEtcd } from '@coracle/kv-state-machine'
import type { ServiceContext } from '../context/context.ts'
import { isCopy } from '../context/following.ts'
import { type AutoCompaction, CHECKS_PER_RETENTION } from '../options/auto-compaction.ts'

/** The interval of etcd's revision mode. */
const REVISION_INTERVAL_MS = 300_000

/** Compacts periodically until disposal. */
export function autoCompactor(context: ServiceContext, policy: AutoCompaction): Disposable {
  const { environment, stateMachine } = context.options
  const target = policy.mode === 'periodic' ? byAge(policy.retentionMs) : byCount(policy.retention)
  let isRunning = false
  const compact = async (revision: number): Promise<void> => {
    isRunning = true
    const command = encodeCommand({ type: 'compact', request: { revision } })
    try {
      await context.proposeOwn(command)
    } finally {
      isRunning = false
    }
  }
  const check = (): void => {
    const revision = target.next(environment.now(), stateMachine.revision)
    const { leader } = context.leadership
    if (leader === null || leader !== context.options.node.status().id || isRunning) return
    if (revision <= Math.max(stateMachine.compactRevision, 0) || isCopy(stateMachine)) return
    if (policy.mode === 'periodic' && policy.unlessFromEtcd && isFromEtcd(stateMachine)) return
    // If it fails, the next check compacts as much and more.
    compact(revision).catch(() => {})
  }
  const stop = environment.every(target.intervalMs, check)
  return { [Symbol.dispose]: stop }
}

interface Target {
  readonly intervalMs: number
  /** The revision to compact up to; below 1 for none. Called at every check. */
  next(now: number, revision: number): number
}

/** Keeps a period: compacts up to the revision at its start. */
function byAge(retentionMs: number): Target {
  const seen: { readonly at: number; readonly revision: number }[] = []
  return {
    intervalMs: Math.floor(retentionMs / CHECKS_PER_RETENTION),
    next(now, revision) {
      seen.push({ at: now, revision })
      const since = now - retentionMs
      while ((seen[1]?.at ?? Number.POSITIVE_INFINITY) <= since) seen.shift()
      const [oldest] = seen
      return oldest !== undefined && oldest.at <= since ? oldest.revision : 0
    },
  }
}

function byCount(retention: number): Target {
  return { intervalMs: REVISION_INTERVAL_MS, next: (_now, revision) => revision - retention }
}
