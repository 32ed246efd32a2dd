/**
 * Replaces the state of a stopped member by that of another one. The log stays, and with it the votes
 * and acknowledgements of the member: to Raft, this is a snapshot from the leader (Fig. 13).
 */
import { rename, rm } from 'node:fs/promises'
import type { LogIndex, StoredSnapshot } from '@coracle/raft-core'
import { syncDirectory } from '@coracle/storage-file'
import { readIdentity, stateLocation } from '../data-dir/identity.ts'
import { type AskOptions, askState } from '../peers/peer-client.ts'
import { stateOf } from '../start/state.ts'
import { storageOf } from '../start/storage.ts'
import type { ProgressBar } from '../status-line.ts'

export interface Repair extends Pick<AskOptions, 'tls'> {
  readonly dataDir: string
  /** The peer URL of a running member. */
  readonly from: string
  readonly progress: ProgressBar
}

const CONNECT_TIMEOUT_MS = 5_000

/** The old state stays until the new one is complete. */
export async function repairState(repair: Repair): Promise<void> {
  const { dataDir } = repair
  const { clusterId } = await readIdentity(dataDir)
  // The lock of the log keeps the member from running.
  await using storage = await storageOf({ dataDir, storage: 'file', fsync: true })
  const { compacted } = await storage.load()
  const state = stateLocation(repair)
  const location = `${state}.new`
  await remove(location)
  try {
    await copyState(repair, { location, clusterId, minIndex: compacted.index })
    await remove(state)
    await rename(location, state)
    await syncDirectory(dataDir)
  } finally {
    await remove(location)
  }
}

async function copyState(
  { dataDir, from, tls, progress }: Repair,
  {
    location,
    clusterId,
    minIndex,
  }: { readonly location: string; readonly clusterId: string; readonly minIndex: LogIndex },
): Promise<void> {
  await using state = stateOf({ dataDir, fsync: true }, { location })
  const { stateMachine } = state
  await stateMachine.loadSnapshot(new AbortController())
  const options = { clusterId, tls, timeoutMs: CONNECT_TIMEOUT_MS }
  const snapshot = await askState(from, stateMachine.snapshotBase(), options)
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
  return rm(directory, { recursive: true, force: true })
}
