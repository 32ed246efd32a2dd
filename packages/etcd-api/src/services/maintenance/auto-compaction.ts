/**
 * Auto-compaction of the key-value history, as with etcd's `--auto-compaction-mode`: the leader
 * proposes compactions through the log, like any client. Every member keeps track of the target
 * revision, so that a new leader continues where the last one stopped. One that has not lived for the
 * retention cannot know that revision, and goes by a note that leaders leave for each other.
 */
import { encodeCommand, isFromEtcd, type KvStateMachine } from '@coracle/kv-state-machine'
import { encodeNote, readNote } from '../context/compaction-note.ts'
import type { ServiceContext } from '../context/context.ts'
import { isCopy } from '../context/following.ts'
import { type AutoCompaction, CHECKS_PER_RETENTION } from '../options/auto-compaction.ts'

/** The interval of etcd's revision mode. */
const REVISION_INTERVAL_MS = 300_000
/** The age of a note rests on wall clocks, which may thus be wrong by a whole retention. */
const RETENTIONS_PER_NOTE = 2

/** Compacts periodically, and when this member becomes the leader, until disposal. */
export function autoCompactor(context: ServiceContext, policy: AutoCompaction): Disposable {
  const { environment, stateMachine, node } = context.options
  const target = policy.mode === 'periodic' ? byAge(policy.retentionMs) : byCount(policy.retention)
  let isRunning = false
  const check = async ({ isNewLeader }: { readonly isNewLeader: boolean }): Promise<void> => {
    const revision = target.next(environment.now(), stateMachine.revision)
    const { leader } = context.leadership
    if (leader === null || leader !== node.status().id || isRunning || isCopy(stateMachine)) return
    if (policy.mode === 'periodic' && policy.unlessFromEtcd && isFromEtcd(stateMachine)) return
    const isTooYoung = isNewLeader && revision === 0 && policy.mode === 'periodic'
    const commands = isTooYoung
      ? planByNote(stateMachine, context.options.auth.environment.timeOfDay(), policy.retentionMs)
      : planCompaction(stateMachine, revision)
    isRunning = true
    // If it fails, the next check compacts as much and more.
    await Promise.allSettled(commands.map(async (command) => context.proposeOwn(command)))
    isRunning = false
  }
  const ended = new AbortController()
  // A member may not lead, or not live, until the next interval.
  const checkInEachTerm = async (): Promise<void> => {
    let checkedTerm = 0
    for await (const { role, term } of node.watch({ signal: ended.signal })) {
      if (role !== 'leader' || term === checkedTerm) continue
      checkedTerm = term
      // It must see the note of the last leader (§8).
      const [barrier] = await Promise.allSettled([context.readBarrier({ cancelled: false })])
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

function planCompaction(
  { compactRevision }: KvStateMachine,
  revision: number,
): readonly Uint8Array[] {
  const isDue = revision > Math.max(compactRevision, 0)
  return isDue ? [encodeCommand({ type: 'compact', request: { revision } })] : []
}

/** For a leader that is younger than the retention: compacts up to a note that is old, and leaves the next. */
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
