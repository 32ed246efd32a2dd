/**
 * Raises the revision of a member that was just recovered. No command does that, so the keys are
 * written anew. If this is interrupted, the member is recovered and whole, at its old revision.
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
  // A member that joins must get the keys: from the entries it would compute the old revisions. Only the
  // entry of the recovery stays. Unlike a compaction, a reset is durable.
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

/** What the start of a node does, without the election that would follow. */
async function applyLog(
  log: Storage,
  { snapshot, lastIndex }: Stored,
  keys: DurableKvStateMachine,
): Promise<void> {
  let applied = (await keys.loadSnapshot(waiting()))?.position.index ?? 0
  // The log has the newest snapshot after a restore, or if the keys were in memory.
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
