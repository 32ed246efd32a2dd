/** The disk and clock of an embedded server. The simulator injects its own implementations. */
import type { ClusterOptions } from '@coracle/cluster'
import type { KvStateMachine } from '@coracle/kv-state-machine'
import type { Environment } from '@coracle/raft-core'
import type { WaitForSpace } from '@coracle/storage-file'
import { locateLog, openKeys } from './directory.ts'

export interface Platform {
  /** Unset in production, because a member with a custom environment cannot use a worker thread. */
  readonly environment?: Environment
  /** Returns the member option that selects the Raft log of a data directory. */
  selectLog(location: string): Promise<Pick<ClusterOptions, 'location' | 'storage'>>
  openKeys(
    location: string,
    waitForSpace: WaitForSpace,
  ): AsyncDisposable & { readonly stateMachine: KvStateMachine }
}

export const systemPlatform: Platform = {
  selectLog: async (location) => ({ location: await locateLog(location) }),
  openKeys,
}
