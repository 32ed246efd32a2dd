/** The clock and I/O of the startup logic. The simulator injects its own implementations. */
import { type Environment, type RaftNode, runAfter } from '@coracle/raft-core'
import type { Log } from '../../base/log/log.ts'
import type { Files } from '../data-dir/files.ts'
import type { PeerClient } from './peer-client.ts'

export interface StartupContext {
  readonly environment: Environment
  readonly peerClient: PeerClient
  readonly files: Files
  readonly log: Log
}

/** Resolves with true after the delay, or with false as soon as `signal` aborts. */
export function sleep(environment: Environment, ms: number, signal: AbortSignal): Promise<boolean> {
  if (signal.aborted) return Promise.resolve(false)
  return new Promise((resolve) => {
    const end = (): void => {
      cancel()
      signal.removeEventListener('abort', end)
      resolve(!signal.aborted)
    }
    const cancel = runAfter(environment, ms, end)
    signal.addEventListener('abort', end)
  })
}

/** Returns a signal that aborts when the node stops. */
export function whenStopped({ stopped }: Pick<RaftNode, 'stopped'>): AbortSignal {
  const controller = new AbortController()
  const abort = (): void => controller.abort()
  stopped.then(abort, abort)
  return controller.signal
}
