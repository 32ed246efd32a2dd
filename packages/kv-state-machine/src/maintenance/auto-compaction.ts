/**
 * Automatic history compaction, like etcd's `--auto-compaction-mode`.
 *
 * Only the leader proposes compactions, but every member samples the revision over time in case it
 * becomes leader. Samples are lost on restart, so a recently restarted leader uses a revision and
 * timestamp saved in the replicated state instead (`RevisionTimestamp`).
 */
import type { Environment, RaftNode } from '@coracle/raft-core'
import { runAfter } from '@coracle/raft-core/internal'
import { encodeRecordCommand, readRecord } from '../cluster/record-codec.ts'
import { encodeCommand } from '../commands/command-codec.ts'
import type { KvStateMachine } from '../machine/contract.ts'
import { isFromEtcd } from '../migration/from-etcd.ts'
import { migrationOf } from '../migration/migration-state.ts'
import { type AutoCompaction, CHECKS_PER_RETENTION } from './compaction-policy.ts'
import { followChanges } from './follow-changes.ts'

export interface CompactorOptions {
  readonly node: Pick<RaftNode, 'read' | 'status' | 'watch'>
  readonly stateMachine: KvStateMachine
  readonly environment: Pick<Environment, 'now' | 'every' | 'after'>
  /** Wall-clock time in milliseconds since the Unix epoch. */
  readonly timeOfDay: () => number
  /** Proposes a command to Raft, with permission to run a compaction. */
  readonly propose: (command: Uint8Array) => Promise<unknown>
}

/** The interval between compaction checks in `revision` mode. etcd uses the same interval. */
const REVISION_INTERVAL_MS = 300_000
/**
 * The number of retention periods to wait before compacting to a revision saved in the replicated
 * state. The second period is a safety margin for clock skew, because another member may have
 * written the timestamp.
 */
const RETENTIONS_PER_NOTE = 2

/**
 * Starts automatic compaction. It runs whenever this member becomes leader, and periodically while
 * there is history to remove. Dispose the returned object to stop it.
 */
export function autoCompactor(options: CompactorOptions, policy: AutoCompaction): Disposable {
  const { environment, stateMachine, node, timeOfDay, propose } = options
  const target = policy.mode === 'periodic' ? byAge(policy.retentionMs) : byCount(policy.retention)
  let isRunning = false
  const check = async ({ isNewLeader }: { readonly isNewLeader: boolean }): Promise<void> => {
    const revision = target.next(environment.now(), stateMachine.revision)
    if (node.status().role !== 'leader' || isRunning || isCopy(stateMachine)) return
    if (policy.mode === 'periodic' && policy.unlessFromEtcd && isFromEtcd(stateMachine)) return
    const isTooYoung = revision === 0 && policy.mode === 'periodic'
    const commands = isTooYoung
      ? [
          ...planByLastWrite(stateMachine, timeOfDay(), policy.retentionMs),
          ...(isNewLeader ? planByTimestamp(stateMachine, timeOfDay(), policy.retentionMs) : []),
        ]
      : planCompaction(stateMachine, revision)
    isRunning = true
    // Failed proposals are retried at the next check.
    await Promise.allSettled(commands.map(async (command) => propose(command)))
    isRunning = false
  }
  const ended = new AbortController()
  // Also check whenever this member becomes leader, because it may lose leadership before the next
  // periodic check.
  const checkInEachTerm = async (): Promise<void> => {
    let checkedTerm = 0
    for await (const { role, term } of node.watch({ signal: ended.signal })) {
      if (role !== 'leader' || term === checkedTerm) continue
      checkedTerm = term
      // Perform a linearizable read first, so that any compaction timestamp written by the previous
      // leader has been applied (§8).
      const [barrier] = await Promise.allSettled([node.read()])
      if (barrier.status === 'fulfilled') await check({ isNewLeader: true })
    }
  }
  // The loop rejects only on disposal or node failure, and the node reports its own failures.
  checkInEachTerm().catch(() => {})

  // The groups of a process share their interval timers, and would all wake and compact together.
  const startTimer = (): (() => void) =>
    runAfter(environment, target.intervalMs, () => {
      cancelTimer = null
      scheduleCheck()
      check({ isNewLeader: false }).catch(() => {})
    })
  const scheduleCheck = (): void => {
    if (cancelTimer !== null || ended.signal.aborted) return
    if (isCompactable(stateMachine, target.last(stateMachine.revision))) cancelTimer = startTimer()
  }
  // The first check always runs, because its sample shows how long this member has been running.
  let cancelTimer: (() => void) | null = startTimer()
  const stopObserving = followChanges(stateMachine, scheduleCheck)
  return {
    [Symbol.dispose]() {
      cancelTimer?.()
      stopObserving()
      ended.abort()
    },
  }
}

/**
 * Whether this cluster is a replica in a migration. A replica must keep the same history as its
 * source, so it is not compacted automatically.
 */
function isCopy(stateMachine: KvStateMachine): boolean {
  const { phase } = migrationOf(stateMachine)
  return phase === 'copied' || phase === 'following'
}

function isCompactable({ compactRevision }: KvStateMachine, revision: number): boolean {
  return revision > Math.max(compactRevision, 0)
}

function planCompaction(state: KvStateMachine, revision: number): readonly Uint8Array[] {
  const isDue = isCompactable(state, revision)
  return isDue ? [encodeCommand({ type: 'compact', request: { revision } })] : []
}

/** Compacts the history that has expired while the store was stopped or unloaded (last-write.ts). */
function planByLastWrite(
  state: KvStateMachine,
  now: number,
  retentionMs: number,
): readonly Uint8Array[] {
  const last = readRecord(state, 'lastWrite')
  const isOld = last !== null && now - last.at >= RETENTIONS_PER_NOTE * retentionMs
  return isOld ? planCompaction(state, last.revision) : []
}

/**
 * Returns the compaction commands for a leader that has not been running for a full retention
 * period. Such a leader relies on the revision and timestamp saved in the replicated state. If the
 * timestamp is old enough, the commands compact to the saved revision and then save the current
 * revision.
 */
function planByTimestamp(
  state: KvStateMachine,
  now: number,
  retentionMs: number,
): readonly Uint8Array[] {
  const { revision, compactRevision } = state
  // There is nothing to compact if the store is empty (revision 1) or already fully compacted.
  if (revision <= Math.max(compactRevision, 1)) return []
  const next = encodeRecordCommand('revisionTimestamp', { revision, at: now })
  const note = readRecord(state, 'revisionTimestamp')
  // Replace the saved revision and timestamp if either is in the future. This can happen because of
  // clock skew, or after a repair that lost writes.
  const isFromFuture = note !== null && (note.at > now + retentionMs || note.revision > revision)
  if (note === null || note.revision <= compactRevision || isFromFuture) return [next]
  const isOld = now - note.at >= RETENTIONS_PER_NOTE * retentionMs
  return isOld ? [...planCompaction(state, note.revision), next] : []
}

interface Target {
  readonly intervalMs: number
  /**
   * Returns the revision to compact to. A result below 1 means that no compaction is needed. Called
   * on every compaction check.
   */
  next(now: number, revision: number): number
  /** Returns the value that `next` eventually reaches if the store stays at `revision`. */
  last(revision: number): number
}

/** Time-based retention: targets the revision that was current `retentionMs` ago. */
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
    last: (revision) => revision,
  }
}

function byCount(retention: number): Target {
  const last = (revision: number): number => revision - retention
  return { intervalMs: REVISION_INTERVAL_MS, next: (_now, revision) => last(revision), last }
}
