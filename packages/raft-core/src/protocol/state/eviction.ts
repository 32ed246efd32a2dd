/**
 * Decides which entries leave the log's cache. An entry that stays for long reaches V8's old
 * generation, where only a major collection frees it. Entries therefore leave as soon as they are
 * unlikely to be read again, and not only when the cache is full.
 */
import type { RaftState } from './state.ts'

/** Evicts the applied entries that every follower has, and any that exceed `maxWindowBytes`. */
export function evictEntries(raft: RaftState): void {
  const { log, appliedIndex } = raft
  let lastUnneeded = appliedIndex - raft.spareEntries
  for (const { matchIndex } of raft.peers) lastUnneeded = Math.min(lastUnneeded, matchIndex)
  log.evict(raft.commitIndex, raft.options.maxWindowBytes, appliedIndex, lastUnneeded)
}
