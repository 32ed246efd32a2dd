/** Starts one watcher per member on the keys of the linearizability workload. */
import type { Target } from '../target.ts'
import { REGISTERS } from './registers.ts'
import type { WatchChecker } from './watch-checker.ts'

export async function watchRegisters(
  cluster: Target,
  checker: WatchChecker,
  signal: AbortSignal,
): Promise<void> {
  const watchers = cluster.members.map(async ({ name }, index) => {
    const subscription = checker.subscribe(`the watcher that started on ${name}`)
    // The checker assumes that each revision changes exactly one key.
    for await (const { type, pair } of cluster.watch(index, REGISTERS, signal))
      subscription.receive(
        pair.modRevision,
        type === 'put' ? `put ${pair.keyText} ${pair.text}` : `delete ${pair.keyText}`,
      )
  })
  await Promise.all(watchers)
}
