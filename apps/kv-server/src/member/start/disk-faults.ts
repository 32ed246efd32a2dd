/** Logs disk errors, and shuts down the member if an error is fatal. */
import type { DiskFault } from '@coracle/kv-state-machine'
import { explain } from '../../base/log/explain.ts'
import type { Log } from '../../base/log/log.ts'
import type { ServerConfig } from '../config/config.ts'
import { howToRepair } from './replacement.ts'

/**
 * How long to wait for a graceful shutdown before exiting. Shutdown can hang if the disk is
 * failing.
 */
const SHUTDOWN_MS = 5_000

export interface DiskFaults {
  readonly onFault: (fault: DiskFault) => void
  /** Aborts when shutdown is requested or a fatal disk error occurs. */
  readonly stop: AbortSignal
  /** Returns the error message if a disk error stopped the member, and null otherwise. */
  failure(): string | null
}

export function diskFaults(
  config: Pick<ServerConfig, 'dataDir'>,
  log: Log,
  stop: AbortSignal,
): DiskFaults {
  const stopping = new AbortController()
  if (stop.aborted) stopping.abort()
  else stop.addEventListener('abort', () => stopping.abort(), { once: true })
  let failure: string | null = null
  return {
    stop: stopping.signal,
    failure: () => failure,
    onFault({ kind, file, error, isFatal }) {
      const stack = kind === 'defect' ? { stack: error.stack } : {}
      log.error({ kind, file, error: explain(error), ...stack }, 'disk fault')
      // Ignore errors during shutdown, which cancels any writes that are blocked on a full disk.
      if (!isFatal || stopping.signal.aborted) return
      // Stop the member, so that clients fail over instead of getting errors for some keys.
      const message =
        explain(error) + (kind === 'corruption' ? howToRepair(config) : HOW_TO_RESTART)
      failure = message
      stopping.abort()
      setTimeout(() => {
        log.fatal(message)
        process.exit(1)
      }, SHUTDOWN_MS).unref()
    },
  }
}

const HOW_TO_RESTART =
  '; acknowledged writes are in the Raft log: check the disk, then start this member again'
