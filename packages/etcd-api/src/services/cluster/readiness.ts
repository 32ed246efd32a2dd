/** Decides when gRPC clients may begin to use this member, and when its health checks pass. */
import { runAfter } from '@coracle/raft-core/internal'
import type { ServiceContext } from '../context/context.ts'
import { isMarkedForPromotion } from './auto-promotion.ts'

const CHECK_INTERVAL_MS = 100

export interface Readiness extends Disposable {
  readonly isReady: boolean
  readonly ready: Promise<void>
  /** Calls `listener` once `isReady` is true. Returns an unsubscribe function. */
  onceReady(listener: () => void): () => void
}

/**
 * A member is ready when it has caught up. A learner that is promoted automatically also waits for
 * its promotion, because it would reject requests, and etcd's Go client would close its watches.
 * Other learners serve a few methods, as in etcd.
 */
export function trackReadiness(context: ServiceContext): Readiness {
  const { node, environment } = context.options
  const awaitsPromotion = (): boolean => {
    const status = node.status()
    context.leadership.observe(status)
    return context.isRestricted && isMarkedForPromotion(status.id)
  }
  let isReady = false
  let stop = (): void => {}
  const listeners = new Set<() => void>()
  const onceReady: Readiness['onceReady'] = (listener) => {
    if (isReady) listener()
    else listeners.add(listener)
    return () => listeners.delete(listener)
  }
  const check = (): void => {
    isReady = !awaitsPromotion()
    if (isReady) for (const listener of listeners) listener()
    else stop = runAfter(environment, CHECK_INTERVAL_MS, check)
  }
  if (context.initialSync.isDone) check()
  else stop = context.initialSync.onceDone(check)
  return {
    get isReady() {
      return isReady
    },
    ready: new Promise((resolve) => onceReady(resolve)),
    onceReady,
    [Symbol.dispose]: () => stop(),
  }
}
