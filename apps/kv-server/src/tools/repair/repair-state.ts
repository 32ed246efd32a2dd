/**
 * Replaces a stopped member's key-value store with a snapshot from a peer. The Raft log and vote
 * are preserved, so the repair is as safe as Raft's InstallSnapshot (Fig. 13).
 */
import { readdir, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { LogIndex, StoredSnapshot } from '@coracle/raft-core'
import { emitWarning, retryWhileBusy } from '@coracle/raft-core/internal'
import { fileStateFiles, syncDirectory } from '@coracle/storage-file'
import type { ProgressBar } from '../../base/terminal/status-line.ts'
import { durableDirectory } from '../../member/data-dir/durable.ts'
import { type Identity, readIdentity, stateLocation } from '../../member/data-dir/identity.ts'
import { describeOrigin } from '../../member/peers/origin.ts'
import {
  fetchClusterView,
  type PeerRequestOptions,
  downloadState,
} from '../../member/peers/peer-client.ts'
import type { Credentials } from '../../member/peers/protocol.ts'
import { openState } from '../../member/start/state.ts'
import { openStorage } from '../../member/start/storage.ts'

export interface Repair extends Pick<PeerRequestOptions, 'tls'> {
  readonly dataDir: string
  /** The peer URL of a running member. */
  readonly from: string
  readonly credentials: Credentials | undefined
  readonly progress: ProgressBar
}

const CONNECT_TIMEOUT_MS = 5_000
/**
 * The staging directory for the download. It is inside the state directory so that both are on the
 * same file system. The server ignores it.
 */
const COPY = '.repair'

/**
 * Replaces the key-value store with a peer's snapshot. The old files are kept until the download
 * completes.
 */
export async function repairState(repair: Repair): Promise<void> {
  const { dataDir } = repair
  await durableDirectory(dataDir)
  const { clusterId, origin } = await readIdentity(dataDir)
  // Open the Raft log to lock it, so that the server cannot start during the repair.
  await using storage = await openStorage({ dataDir, storage: 'file', fsync: true })
  const { compacted } = await storage.load()
  await checkSource(repair, origin)
  const state = stateLocation(repair)
  const location = join(state, COPY)
  await remove(location)
  try {
    await copyState(repair, { location, clusterId, minIndex: compacted.index })
    await adoptCopy(state)
  } finally {
    await remove(location).catch((error: Error) => emitWarning(error.message, 'CLEANUP_FAILED'))
  }
}

/**
 * Checks that the peer was restored from the same snapshot as this member. Comparing cluster IDs is
 * not enough, because different restores can have the same ID.
 */
async function checkSource({ from, tls }: Repair, origin: Identity['origin']): Promise<void> {
  const view = await fetchClusterView([from], { tls, timeoutMs: CONNECT_TIMEOUT_MS }).catch(
    () => null,
  )
  // Ignore an unreachable peer here. The snapshot download reports that error.
  if (view === null || view.origin === origin) return
  throw new Error(
    `${from} ${describeOrigin(view.origin)}, but this member ${describeOrigin(origin)}`,
  )
}

/**
 * Moves the downloaded files into the state directory. The old files are deleted first, so a crash
 * cannot leave a mix of old and new files. After such a crash, the repair must be run again.
 */
async function adoptCopy(state: string): Promise<void> {
  await using old = fileStateFiles({ location: state })
  for (const name of await old.names()) await old.remove(name)
  await syncDirectory(state)
  for (const name of await readdir(join(state, COPY)))
    await retryWhileBusy(() => rename(join(state, COPY, name), join(state, name)))
  await durableDirectory(state)
}

async function copyState(
  { dataDir, from, credentials, tls, progress }: Repair,
  {
    location,
    clusterId,
    minIndex,
  }: { readonly location: string; readonly clusterId: string; readonly minIndex: LogIndex },
): Promise<void> {
  await using state = openState({ dataDir, fsync: true }, { location })
  const { stateMachine } = state
  await stateMachine.loadSnapshot(new AbortController())
  const options = { clusterId, credentials, tls, timeoutMs: CONNECT_TIMEOUT_MS }
  const snapshot = await downloadState(from, stateMachine.snapshotBase(), options)
  if (snapshot.meta.position.index < minIndex)
    throw new Error(`${from} is behind this member: use the leader, or try again later`)
  await stateMachine.writeSnapshot(snapshot.meta, withProgress(snapshot, progress))
}

async function* withProgress(
  { bytes, chunks }: StoredSnapshot,
  progress: ProgressBar,
): AsyncGenerator<Uint8Array> {
  const count = progress.begin('copying', bytes)
  for await (const chunk of chunks) {
    count(chunk.length)
    yield chunk
  }
}

function remove(directory: string): Promise<void> {
  return retryWhileBusy(() => rm(directory, { recursive: true, force: true }))
}
