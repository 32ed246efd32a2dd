/** What a member does about a fault of its disk: it logs every one, and stops after a fatal one. */
import type { DiskFault } from '@coracle/kv-state-machine'
import { explain } from '../../base/log/explain.ts'
import type { Log } from '../../base/log/log.ts'
import type { ServerConfig } from '../config/config.ts'
import { howToRepair } from './replacement.ts'

/** A graceful shutdown may hang on a disk that fails. */
const SHUTDOWN_MS = 5_000

export interface DiskFaults {
  readonly onFault: (fault: DiskFault) => void
  /** Aborts with `stop`, or at the first fatal fault. */
  readonly stop: AbortSignal
  /** The last line of the log if a fault has stopped the member; otherwise null. */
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
      // A write that waits for space fails when the member is told to stop.
      if (!isFatal || stopping.signal.aborted) return
      // Fail-stop: clients go to other members, instead of getting errors for some keys here.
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
