/**
 * Client sessions (Raft thesis, section 6.3). The clients are the members themselves, so each
 * member has one session, which never times out.
 */
import type { LogIndex, NodeId } from '@coracle/raft-core'
import type { Absence, Batch, KeyLimits, Register, Release } from './entries.ts'
import type { Outcome } from './outcome.ts'

export interface Session extends KeyLimits {
  /** The session id, which is the log index of the registration entry and is therefore unique. */
  readonly id: LogIndex
  readonly member: NodeId
  readonly version: number
  /** The lowest batch sequence number for which the client may still need a result. */
  floor: number
  /** Cached command results, keyed by batch sequence number. Results below `floor` are evicted. */
  readonly outcomes: Map<number, readonly Outcome[]>
  /**
   * Describes the code that the member runs. In log format 1, some replicas may lack this metadata.
   */
  release?: Release
  absence?: Absence['absence']
}

/** Sessions by id. */
export type Sessions = Map<LogIndex, Session>

export function sessionOf(sessions: Sessions, member: NodeId): Session | undefined {
  for (const session of sessions.values()) if (session.member === member) return session
  return undefined
}

/**
 * Lists the sessions of the members that must support a new command or version before the cluster
 * can use it.
 */
export function listPresent(sessions: Sessions): readonly Session[] {
  return [...sessions.values()].filter(({ absence }) => absence !== 'departed')
}

/**
 * Lists the members that are known not to define the command in the given state machine version.
 */
export function listLacking(sessions: Sessions, version: number, name: string): readonly NodeId[] {
  const members: NodeId[] = []
  for (const { member, release, absence } of sessions.values())
    if (absence !== 'departed' && release?.code.get(version)?.commands.has(name) === false)
      members.push(member)
  return members
}

/**
 * Registers a session. Returns false for a stale registration, which must not replace a newer
 * session.
 */
export function register(sessions: Sessions, entry: Register, id: LogIndex): boolean {
  const { member, replaces, version, idempotencyMs, maxIdempotencyBytes } = entry
  if (replaces !== (sessionOf(sessions, member)?.id ?? 0)) return false
  unregister(sessions, member)
  sessions.set(id, {
    id,
    member,
    version,
    idempotencyMs,
    maxIdempotencyBytes,
    floor: 0,
    outcomes: new Map(),
    ...(entry.release && { release: entry.release }),
  })
  return true
}

export function unregister(sessions: Sessions, member: NodeId): boolean {
  return sessions.delete(sessionOf(sessions, member)?.id ?? 0)
}

/**
 * Applies a batch, or returns the cached results if the batch is a duplicate. If the deduplication
 * record is no longer available, skips the batch and returns null.
 */
export function applyOnce(
  sessions: Sessions,
  batch: Batch,
  apply: (session: Session) => readonly Outcome[],
): readonly Outcome[] | null {
  const session = sessions.get(batch.session)
  if (session === undefined || batch.sequence < session.floor) return null
  for (; session.floor < batch.floor; session.floor++) session.outcomes.delete(session.floor)
  const outcomes = session.outcomes.get(batch.sequence) ?? apply(session)
  session.outcomes.set(batch.sequence, outcomes)
  return outcomes
}
