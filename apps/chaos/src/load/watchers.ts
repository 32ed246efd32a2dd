/**
 * Starts one watcher per member on the keys of the linearizability workload. Each watcher fails
 * over to the next member.
 */
import type { WatchedEvent } from '@coracle/etcd-client'
import type { Cluster } from '../cluster.ts'
import { connect } from '../member.ts'
import { REGISTERS } from './registers.ts'
import type { Subscription, WatchChecker } from './watch-checker.ts'

export async function watchRegisters(
  { members, firstRevision }: Cluster,
  checker: WatchChecker,
  signal: AbortSignal,
): Promise<void> {
  const watchers = members.map(async ({ name }, place) => {
    const subscription = checker.subscribe(`the watcher that started on ${name}`)
    const inTurn = [...members.slice(place), ...members.slice(0, place)]
    await using client = connect(
      inTurn.map(({ urls }) => (place % 2 === 0 ? urls.plain : urls.secure)),
    )
    const options = {
      startRevision: firstRevision + 1,
      timeoutMs: Infinity,
      waitForReady: true,
      signal,
    }
    for await (const { events } of client.watchBatches({ prefix: REGISTERS }, options))
      deliver(events, subscription)
  })
  await Promise.all(watchers)
}

/** Passes events to the watch checker. Assumes that each revision changes exactly one key. */
function deliver(events: readonly WatchedEvent[], subscription: Subscription): void {
  for (const { type, pair } of events)
    subscription.receive(
      pair.modRevision,
      type === 'put' ? `put ${pair.keyText} ${pair.text}` : `delete ${pair.keyText}`,
    )
}
