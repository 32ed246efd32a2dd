/**
 * Client sessions (thesis 6.3). The clients are the members themselves, so there is one session per
 * member, and none expires by time.
 */
import type { LogIndex, NodeId } from '@coracle/raft-core'
import type { Absence, Batch, KeyLimits, Register, Release } from './entries.ts'
import type { Outcome } from './outcome.ts'

export interface Session extends KeyLimits {
  /** The index of its registration, so that no id is ever reused. */
  readonly id: LogIndex
  readonly member: NodeId
  readonly version: number
  /** Batches below this sequence number are answered or given up. */
  floor: number
  /** The outcomes of applied batches from `floor` on, by sequence number. */
  readonly outcomes: Map<number, readonly Outcome[]>
  /** In format 1, replicas may differ in whether they know it. */
  release?: Release
  absence?: Absence['absence']
}

/** By id. */
export type Sessions = Map<LogIndex, Session>

export function sessionOf(sessions: Sessions, member: NodeId): Session | undefined {
  for (const session of sessions.values()) if (session.member === member) return session
  return undefined
}

/** The sessions whose code counts for new commands and versions. */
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

/** Returns false for a delayed registration: it must not end the session of a later process. */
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
 * Applies a batch unless it was applied before, and returns its outcomes. Returns null, and applies
 * nothing, if that is no longer known.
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
