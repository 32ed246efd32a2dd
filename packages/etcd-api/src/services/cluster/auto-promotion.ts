/**
 * Promotes learners that were added with that request. The request is kept in the last bits of the
 * member's id: so it is committed together with the member, and outlasts leaders of earlier releases.
 */
import type { NodeId } from '@coracle/raft-core'
import type { EtcdId } from '../../protocol/ids.ts'
import type { ServiceContext } from '../context/context.ts'

const MARK = 'ac0de5'

export function markForPromotion(id: EtcdId): EtcdId {
  const bits = BigInt(4 * MARK.length)
  return ((id >> bits) << bits) | BigInt(`0x${MARK}`)
}

export function isMarkedForPromotion(id: NodeId): boolean {
  return id.endsWith(MARK)
}

/** Checks once per election timeout. `promote` makes the checks of a manual promotion. */
export function promoteLearners(
  context: ServiceContext,
  promote: (id: NodeId) => Promise<unknown>,
): Disposable {
  const { environment, electionTimeoutMs } = context.options
  let isRunning = false
  const check = async (): Promise<void> => {
    const id = isRunning ? undefined : findReadyLearner(context)
    if (id === undefined) return
    isRunning = true
    await promote(id).finally(() => {
      isRunning = false
    })
  }
  const stop = environment.every(electionTimeoutMs, () => {
    // `etcd_server_learner_promote_failures` has the reason, and the next check retries.
    check().catch(() => {})
  })
  return { [Symbol.dispose]: stop }
}

/** The furthest of the learners that have started and follow the log. Only a leader has peers in its status. */
function findReadyLearner({ options: { node, stateMachine } }: ServiceContext): NodeId | undefined {
  return node
    .status()
    .peers.filter(
      ({ part, state, active }) => part === 'learner' && state === 'replicate' && active,
    )
    .sort((a, b) => b.matchIndex - a.matchIndex)
    .find(({ id }) => isMarkedForPromotion(id) && stateMachine.member(id) !== null)?.id
}
