/**
 * Bumps the revision of a recovered member. There is no command for this, so the key-value store is
 * rewritten. If interrupted, the member remains recovered and intact at its old revision.
 */
import { skipTo } from '@coracle/backup'
import { type DurableKvStateMachine, encodeSnapshot } from '@coracle/kv-state-machine'
import type { Recovery, Storage, Stored } from '@coracle/raft-core'

const BATCH = { maxBytes: 1 << 20 }

export async function skipRevisions(
  log: Storage,
  keys: DurableKvStateMachine,
  { position, membership }: Recovery,
  raise: (revision: number) => number,
): Promise<void> {
  const stored = await log.load()
  const { hardState, termRuns, compacted } = stored
  await applyLog(log, stored, keys)
  const meta = { position, membership, membershipIndex: position.index }
  await keys.persist(meta, waiting())
  // Discard all log entries except the entry written by the recovery, so that joining members
  // receive a snapshot instead of replaying the old revisions. Reset the log rather than compacting
  // it, because compaction is not durable.
  const entries = await log.entries(position.index, position.index + 1, BATCH)
  const reset = { term: (termRuns.at(-2) ?? compacted).term, index: position.index - 1 }
  await log.append({ reset, entries, hardState })
  const contents = keys.contents()
  try {
    await keys.writeSnapshot(meta, encodeSnapshot(skipTo(raise(contents.revision), contents)))
  } finally {
    contents.close?.()
  }
  await keys.adopt(waiting())
}

/** Replays the log as during node startup, but without starting an election. */
async function applyLog(
  log: Storage,
  { snapshot, lastIndex }: Stored,
  keys: DurableKvStateMachine,
): Promise<void> {
  let applied = (await keys.loadSnapshot(waiting()))?.position.index ?? 0
  // The log storage may have a newer snapshot than the key-value store. That happens after a
  // restore, or if the member previously kept its keys in memory.
  const newer = (snapshot?.position.index ?? 0) > applied ? await log.readSnapshot() : null
  if (newer !== null) {
    await keys.writeSnapshot(newer.meta, newer.chunks)
    await keys.adopt(waiting())
    applied = newer.meta.position.index
  }
  while (applied < lastIndex) {
    const entries = await log.entries(applied + 1, lastIndex + 1, BATCH)
    keys.apply(entries.filter(({ type }) => type === 'command'))
    applied += entries.length
  }
}

function waiting(): { readonly signal: AbortSignal } {
  return { signal: new AbortController().signal }
}
