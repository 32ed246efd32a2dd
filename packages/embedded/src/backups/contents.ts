import type { KvContents } from '@coracle/kv-state-machine'

/**
 * The first state of a cluster that goes on at `revision`. Alarms are about members of the old one.
 *
 * @internal
 */
export function toFirstContents(saved: KvContents, revision: number): KvContents {
  return { ...skipTo(revision, saved), alarms: [] }
}

/** What is skipped counts as compacted, so a client that has seen it gets an error, not older data. */
export function skipTo(revision: number, saved: KvContents): KvContents {
  return revision === saved.revision ? saved : { ...saved, revision, compactRevision: revision }
}
