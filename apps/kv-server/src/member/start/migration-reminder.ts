import { describeMigration } from '@coracle/etcd-api/internal'
import type { KvStateMachine } from '@coracle/kv-state-machine'
import type { StartupContext } from '../peers/context.ts'

const CHECK_INTERVAL_MS = 1_000
const CHECKS_PER_REMINDER = 60

/**
 * Logs a warning once a minute while a migration is unfinished, and whenever its phase changes.
 * Stops when `signal` aborts.
 */
export function remindOfMigration(
  stateMachine: KvStateMachine,
  { environment, log }: Pick<StartupContext, 'environment' | 'log'>,
  signal: AbortSignal,
): void {
  let last: string | null = null
  let checks = 0
  const stop = environment.every(CHECK_INTERVAL_MS, () => {
    const text = describeMigration(stateMachine)
    checks = text === last ? checks + 1 : 0
    if (text !== null && checks % CHECKS_PER_REMINDER === 0) log.warn({}, text)
    if (text === null && last !== null) log.info({}, 'the migration is finished')
    last = text
  })
  signal.addEventListener('abort', stop)
}
