/**
 * Client sessions (Raft thesis, section 6.3). The clients are the members themselves, so each
 * member has one session, which never times out.
 */
import type { LogIndex, NodeId } from '@coracle/raft-core'
import type { Absence, Batch, KeyLimits, Register, Release } from './entries.ts'
import type { Outcome } from './outcome.ts'

export interface Session extends KeyLimits {
  /** Log index of the registration entry, which guarantees uniqueness. */
  readonly id: LogIndex
  readonly member: NodeId
  readonly version: number
  /** The client no longer waits for any batch with a lower sequence number. */
  floor: number
  /** Cached outcomes by sequence number, starting at `floor`. */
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

/** Lists the sessions that must support a new command or version before it can be used. */
export function listPresent(sessions: Sessions): readonly Session[] {
  return [...sessions.values()].filter(({ absence }) => absence !== 'departed')
}

/** The members whose code is known to lack a command in this version. */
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
 * Applies a batch, or returns its cached outcomes if it is a duplicate. Returns null without
 * applying it if the deduplication record is no longer available.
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
