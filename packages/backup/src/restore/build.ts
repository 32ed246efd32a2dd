/**
 * Rebuilds the state from a full backup and subsequent changes. Only leases and auth state are held
 * in memory.
 */
import { toBigInt, toSafeInteger } from '@coracle/etcd-protocol'
import { type Event, Event_EventType } from '@coracle/etcd-protocol/wire'
import type { KvChange, KvContents } from '@coracle/kv-state-machine'
import { readFully } from '@coracle/storage-file/internal'
import { decodeRecords } from '../archive/records.ts'
import type { Timeline } from '../archive/timelines.ts'
import { type Full, type Reader, revisionOf } from './files.ts'
import { LeaseAuthState } from './lease-auth-state.ts'
import { type Segment, Replay } from './replay.ts'
import type { Target } from './target.ts'

/**
 * The cluster state rebuilt from a backup. `contents` reads from temporary files, so it cannot be
 * used after this object or the full backup is disposed.
 */
export interface RebuiltState extends AsyncDisposable {
  readonly replay: Replay
  readonly contents: KvContents
  /** Like `contents.changes`, but reports its progress under the name `phase`. */
  changes(phase: string): AsyncIterable<readonly KvChange[]>
}

/** Approximate database overhead per change, excluding the key and value. */
const CHANGE_BYTES = 48

/**
 * Rebuilds the cluster state at the restore target by appending the archived events to a full
 * backup. The events already contain key versions and revisions, so they do not need to be
 * re-executed.
 */
export async function build(
  reader: Reader,
  { timeline, full }: { readonly timeline: Timeline; readonly full: Full },
  target: Target,
): Promise<RebuiltState> {
  const leaseAuth = new LeaseAuthState(full.contents.auth, await full.contents.leases())
  const replay = new Replay(timeline, full, leaseAuth, target)
  const segments: (Omit<Segment, 'body'> & { readonly bytes: number })[] = []
  async function* readBodies(): AsyncGenerator<Uint8Array> {
    for await (const { body, ...range } of replay.run(reader)) {
      segments.push({ ...range, bytes: body.length })
      yield body
    }
  }
  const file = await reader.archive.platform.spool(readBodies(), reader.scratch)
  async function* changes(phase = 'restoring'): AsyncGenerator<readonly KvChange[]> {
    const count = reader.progress(phase, full.sizeBytes + file.sizeBytes)
    for await (const batch of full.contents.changes()) {
      reader.callerSignal?.throwIfAborted()
      count(batch.reduce((sum, { kv }) => sum + CHANGE_BYTES + kv.key.length + kv.value.length, 0))
      yield batch
    }
    let position = 0
    for (const { bytes, ...range } of segments) {
      reader.callerSignal?.throwIfAborted()
      yield toChanges({ ...range, body: await readFully(file.source, position, bytes) })
      position += bytes
      count(bytes)
    }
  }
  const { revision } = replay
  const leases = leaseAuth.leases()
  return {
    replay,
    changes,
    contents: { ...full.contents, revision, auth: leaseAuth.auth, leases: () => leases, changes },
    [Symbol.asyncDispose]: file[Symbol.asyncDispose],
  }
}

function toChanges({ body, after, revision }: Segment): readonly KvChange[] {
  const changes: KvChange[] = []
  for (const { events } of decodeRecords(body))
    for (const event of events)
      if (revisionOf(event) > after && revisionOf(event) <= revision)
        changes.push(toChange(event, changes.at(-1)))
  return changes
}

function toChange(event: Event, before: KvChange | undefined): KvChange {
  const pair = event.kv as NonNullable<Event['kv']>
  const kv = {
    key: pair.key,
    value: pair.value,
    createRevision: toSafeInteger(pair.create_revision),
    modRevision: revisionOf(event),
    version: toSafeInteger(pair.version),
    lease: toBigInt(pair.lease),
  }
  const sub = before?.kv.modRevision === kv.modRevision ? before.sub + 1 : 0
  return { kv, sub, isDeletion: event.type === Event_EventType.DELETE }
}
