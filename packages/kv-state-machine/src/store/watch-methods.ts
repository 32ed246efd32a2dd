/** The methods of a store that open watches. */
import { checkInteger } from '@coracle/raft-core/checks'
import type { KvKeys, KvStore, KvWatchOptions } from './contract.ts'
import { checkOptions, flag, toInterval } from './requests.ts'
import type { StoreContext } from './store-parts.ts'
import type { Watches } from './watches.ts'

/** As in `@coracle/etcd-client`. */
const PROGRESS_INTERVAL_MS = 5_000

export function watchMethods(
  { stateMachine, dependents }: StoreContext,
  watches: Watches,
): Pick<KvStore, 'watch' | 'watchBatches'> {
  const toWatch = (keys: KvKeys, options: KvWatchOptions): Parameters<Watches['open']>[0] => {
    const { startRevision = stateMachine.revision + 1 } = options
    checkInteger('startRevision', startRevision, 1)
    if (dependents.stopped !== null) throw dependents.stopped
    return { ...toInterval(keys), startRevision, prevKv: flag(options, 'previous') }
  }

  return {
    watch(keys, options = {}) {
      checkOptions(options, ['startRevision', 'previous', 'signal'])
      return watches.open(toWatch(keys, options), options.signal)
    },
    watchBatches(keys, options = {}) {
      checkOptions(options, ['startRevision', 'previous', 'progressIntervalMs', 'signal'])
      const { progressIntervalMs = PROGRESS_INTERVAL_MS, signal } = options
      checkInteger('progressIntervalMs', progressIntervalMs, 1)
      return watches.openBatches({ ...toWatch(keys, options), progressIntervalMs }, signal)
    },
  }
}
