/** The interface between the shared workloads and faults, and the cluster that they run against. */
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Links } from '@coracle/tooling-processes'
import type { KvClient, WatchEvent } from './kv-client.ts'
import type { SupervisedMember } from './supervised-member.ts'

export interface Target extends AsyncDisposable {
  readonly members: readonly SupervisedMember[]
  readonly links: Links
  readonly directory: string
  /** The revision of the empty cluster. */
  readonly firstRevision: number
  /** Returns a client for a random member. */
  anyClient(): KvClient
  /** Watches a prefix from the first revision on, starting on the member with this index. */
  watch(index: number, prefix: string, signal: AbortSignal): AsyncIterable<WatchEvent>
  /** Returns each member's hash at a common revision, or null if the caller must retry. */
  hashes(): Promise<readonly string[] | null>
  /** Called when all members serve, before the next fault. */
  prepareForFault?(): Promise<void>
  /**
   * Saves each member's recent log output, and prevents the logs and data directories from being
   * deleted on disposal.
   */
  keep(): Promise<void>
}

/** Number of log entries retained after compaction for slow followers. */
export const KEPT_ENTRIES = 50
/** Low thresholds force log compaction, so that lagging members need snapshots. */
export const SNAPSHOT_FLAGS: readonly string[] = [
  '--snapshot-count=1000',
  `--snapshot-catchup-entries=${KEPT_ENTRIES}`,
]

/** Implements `keep` and disposal. `resources` are disposed after the members are killed. */
export function teardown(
  { members, directory }: Pick<Target, 'members' | 'directory'>,
  resources: readonly AsyncDisposable[],
): Pick<Target, 'keep' | typeof Symbol.asyncDispose> {
  let isKept = false
  return {
    async keep() {
      isKept = true
      for (const member of members)
        await writeFile(join(directory, `${member.name}.log`), member.logText())
    },
    async [Symbol.asyncDispose]() {
      for (const member of members) await member.kill()
      for (const resource of resources) await resource[Symbol.asyncDispose]()
      if (!isKept) await rm(directory, { recursive: true, force: true })
    },
  }
}
