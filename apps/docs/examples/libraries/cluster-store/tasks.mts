import { coordination, register } from '@coracle/coordination'
import type { Store } from './store.mts'

/** Lists this instance. The key expires if it is down for ten seconds. */
export function announce(kv: Store, address: string, signal: AbortSignal) {
  const startedAt = new Date().toISOString()
  return register(kv, `app/instances/${address}`, startedAt, { signal })
}

/** Writes a report every five seconds, on one instance at a time. */
export function report(kv: Store, address: string, signal: AbortSignal) {
  return coordination(kv).schedule(
    'report',
    { cron: '*/5 * * * * *', runs: 'at-least-once', signal },
    async ({ held }) => {
      // The write is applied only if this instance still runs the schedule.
      await kv.txn({
        compare: [held],
        success: [{ put: 'app/reporter', value: address }],
      })
    },
  )
}
