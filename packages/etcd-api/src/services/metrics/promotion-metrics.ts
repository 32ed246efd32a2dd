/** Counts the promotions of learners, on the leader. */
import { RaftError } from '@coracle/raft-core'
import { Counter, type Registry } from 'prom-client'
import * as errors from '../../protocol/errors.ts'

export interface Promotions {
  /** Counts the result of a promotion, unless this member turns out not to be the leader. */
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
 * The `Reason` label as in etcd, where it can differ from the client's error. Null: this member does
 * not lead.
 */
function toReasonLabel(error: unknown): string | null {
  if (error === errors.memberNotFound) return 'membership: ID not found'
  if (error === errors.notLearner) return 'membership: can only promote a learner member'
  if (error instanceof errors.EtcdError) return error.message
  if (error instanceof RaftError && error.code === 'NOT_LEADER') return null
  return errors.timeout.message
}
