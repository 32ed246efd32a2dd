/** Decides when gRPC clients may begin to use this member. */
import { runAfter } from '@coracle/raft-core/internal'
import type { ServiceContext } from '../context/context.ts'
import { isMarkedForPromotion } from './auto-promotion.ts'

const CHECK_INTERVAL_MS = 100

/**
 * `ready` resolves when the member has caught up. A learner that is promoted automatically also
 * waits for its promotion, because it would reject requests, and etcd's Go client would close its
 * watches. Other learners serve a few methods, as in etcd.
 */
export function trackReadiness(
  context: ServiceContext,
): Disposable & { readonly ready: Promise<void> } {
  const { node, environment } = context.options
  const awaitsPromotion = (): boolean => {
    const status = node.status()
    context.leadership.observe(status)
    return context.isRestricted && isMarkedForPromotion(status.id)
  }
  let stop = (): void => {}
  const ready = new Promise<void>((resolve) => {
    const check = (): void => {
      if (awaitsPromotion()) stop = runAfter(environment, CHECK_INTERVAL_MS, check)
      else resolve()
    }
    if (context.initialSync.isDone) check()
    else stop = context.initialSync.onceDone(check)
  })
  return { ready, [Symbol.dispose]: () => stop() }
}
