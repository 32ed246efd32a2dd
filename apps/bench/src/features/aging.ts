/** Gives a store the remains of months of use. No feature reads or writes the keys below `aged/`. */
import type { RunningKvStore } from '@coracle/kv-state-machine'
import { fill, keyOf, repeat, TXN_OPERATIONS, VALUE } from './load.ts'

/** The number of tombstones, of old versions and of leases. */
const AGE = 100_000
const IDLE_WATCHERS = 10_000

/** Leaves tombstones, a long history, and leases with one key each. */
export async function age(kv: RunningKvStore): Promise<void> {
  await fill(kv, AGE, 'aged/deleted/')
  await kv.delete({ prefix: 'aged/deleted/' })
  await repeat(AGE / TXN_OPERATIONS, 1, () => fill(kv, TXN_OPERATIONS, 'aged/replaced/'))
  await repeat(AGE, 1_000, async (at) =>
    kv.put(keyOf(at, 'aged/leased/'), VALUE, { lease: await kv.leases.grant(86_400) }),
  )
}

/** Opens watches of keys and of ranges that never change. They end when the store closes. */
export function openIdleWatches(kv: RunningKvStore): void {
  for (let at = 0; at < IDLE_WATCHERS; at++) {
    const key = keyOf(at, 'aged/watched/')
    kv.watch(at % 2 === 0 ? key : { prefix: key })
      .next()
      .catch(console.error)
  }
}
