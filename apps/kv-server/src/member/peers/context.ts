/** The clock and I/O of the startup logic. The simulator injects its own implementations. */
import type { Environment, RaftNode } from '@coracle/raft-core'
import type { Log } from '../../base/log/log.ts'
import type { Files } from '../data-dir/files.ts'
import type { PeerClient } from './peer-client.ts'

export interface StartupContext {
  readonly environment: Environment
  readonly peerClient: PeerClient
  readonly files: Files
  readonly log: Log
}

/** Returns a signal that aborts when the node stops. */
export function whenStopped({ stopped }: Pick<RaftNode, 'stopped'>): AbortSignal {
  const controller = new AbortController()
  const abort = (): void => controller.abort()
  stopped.then(abort, abort)
  return controller.signal
}
