/** Learner promotion metrics, recorded on the leader. */
import { RaftError } from '@coracle/raft-core'
import { Counter, type Registry } from 'prom-client'
import * as errors from '../../protocol/errors.ts'

export interface Promotions {
  /** Records a promotion's result. NOT_LEADER errors are ignored. */
  count<Answer>(promotion: Promise<Answer>): Promise<Answer>
}

export function promotionMetrics(registry: Registry): Promotions {
  const registers = [registry]
  const successes = new Counter({
    name: 'etcd_server_learner_promote_successes',
    help: 'Successful promotions of learners.',
    registers,
  })
  const failures = new Counter({
    name: 'etcd_server_learner_promote_failures',
    help: 'Failed promotions of learners.',
    labelNames: ['Reason'],
    registers,
  })
  return {
    async count(promotion) {
      try {
        const result = await promotion
        successes.inc()
        return result
      } catch (error) {
        const Reason = toReasonLabel(error)
        if (Reason !== null) failures.inc({ Reason })
        throw error
      }
    },
  }
}

/**
 * Returns etcd's `Reason` label, which can differ from the client-facing error. Returns null if
 * this member is not the leader.
 */
function toReasonLabel(error: unknown): string | null {
  if (error === errors.memberNotFound) return 'membership: ID not found'
  if (error === errors.notLearner) return 'membership: can only promote a learner member'
  if (error instanceof errors.EtcdError) return error.message
  if (error instanceof RaftError && error.code === 'NOT_LEADER') return null
  return errors.timeout.message
}
