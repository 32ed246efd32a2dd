/**
 * Auto-compaction of the key-value history, as with etcd's `--auto-compaction-mode`: the leader
 * proposes compactions through the log, like any client. Every member keeps track of the target
 * revision, so that a new leader continues where the last one stopped. A leader whose uptime is shorter
 * than the retention cannot know that revision, and uses the replicated compaction note instead.
 */
import type { Environment, RaftNode } from '@coracle/raft-core'
import { encodeCommand } from '../commands/command-codec.ts'
import type { KvStateMachine } from '../machine/contract.ts'
import { isFromEtcd } from '../migration/from-etcd.ts'
import { migrationOf } from '../migration/migration-state.ts'
import { encodeNote, readNote } from './compaction-note.ts'
import { type AutoCompaction, CHECKS_PER_RETENTION } from './compaction-policy.ts'

export interface CompactorOptions {
  readonly node: Pick<RaftNode, 'read' | 'status' | 'watch'>
  readonly stateMachine: KvStateMachine
  readonly environment: Pick<Environment, 'now' | 'every'>
  /** Wall-clock time, in milliseconds since 1970. */
  readonly timeOfDay: () => number
  /** Replicates a command, with the permission to compact. */
  readonly propose: (command: Uint8Array) => Promise<unknown>
}

/** The interval of etcd's revision mode. */
const REVISION_INTERVAL_MS = 300_000
/** The age of a note rests on wall clocks, which may thus be wrong by a whole retention. */
const RETENTIONS_PER_NOTE = 2

/** Compacts periodically, and when this member becomes the leader, until disposal. */
export function autoCompactor(options: CompactorOptions, policy: AutoCompaction): Disposable {
  const { environment, stateMachine, node, timeOfDay, propose } = options
  const target = policy.mode === 'periodic' ? byAge(policy.retentionMs) : byCount(policy.retention)
  let isRunning = false
  const check = async ({ isNewLeader }: { readonly isNewLeader: boolean }): Promise<void> => {
    const revision = target.next(environment.now(), stateMachine.revision)
    if (node.status().role !== 'leader' || isRunning || isCopy(stateMachine)) return
    if (policy.mode === 'periodic' && policy.unlessFromEtcd && isFromEtcd(stateMachine)) return
    const isTooYoung = isNewLeader && revision === 0 && policy.mode === 'periodic'
    const commands = isTooYoung
      ? planByNote(stateMachine, timeOfDay(), policy.retentionMs)
      : planCompaction(stateMachine, revision)
    isRunning = true
    // If it fails, the next check retries.
    await Promise.allSettled(commands.map(async (command) => propose(command)))
    isRunning = false
  }
  const ended = new AbortController()
  // A member may lose leadership or exit before the next interval.
  const checkInEachTerm = async (): Promise<void> => {
    let checkedTerm = 0
    for await (const { role, term } of node.watch({ signal: ended.signal })) {
      if (role !== 'leader' || term === checkedTerm) continue
      checkedTerm = term
      // It must see the note of the last leader (§8).
      const [barrier] = await Promise.allSettled([node.read()])
      if (barrier.status === 'fulfilled') await check({ isNewLeader: true })
    }
  }
  // The watch fails at disposal, or with the node, whose requests report that.
  checkInEachTerm().catch(() => {})
  const stop = environment.every(target.intervalMs, () => {
    check({ isNewLeader: false }).catch(() => {})
  })
  return {
    [Symbol.dispose]() {
      stop()
      ended.abort()
    },
  }
}

/** Whether a migration requires the history to stay equal to that of the source cluster. */
function isCopy(stateMachine: KvStateMachine): boolean {
  const { phase } = migrationOf(stateMachine)
  return phase === 'copied' || phase === 'following'
}

function planCompaction(
  { compactRevision }: KvStateMachine,
  revision: number,
): readonly Uint8Array[] {
  const isDue = revision > Math.max(compactRevision, 0)
  return isDue ? [encodeCommand({ type: 'compact', request: { revision } })] : []
}

/** For a leader that is younger than the retention: compacts up to a note that is old, and writes a new note. */
function planByNote(
  state: KvStateMachine,
  now: number,
  retentionMs: number,
): readonly Uint8Array[] {
  const { revision, compactRevision } = state
  // Revision 1 is the empty store.
  if (revision <= Math.max(compactRevision, 1)) return []
  const next = encodeNote({ revision, at: now })
  const note = readNote(state)
  // A note from the future was written by a wrong clock, or before a repair that lost writes.
  const isFromFuture = note !== null && (note.at > now + retentionMs || note.revision > revision)
  if (note === null || note.revision <= compactRevision || isFromFuture) return [next]
  const isOld = now - note.at >= RETENTIONS_PER_NOTE * retentionMs
  return isOld ? [...planCompaction(state, note.revision), next] : []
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
