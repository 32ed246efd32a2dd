import type { ProposeReply } from '../../messages.ts'
import type { Batch } from './forwarded-batches.ts'
import { isRetransmission } from './retransmission.ts'

export type Reply = Pick<ProposeReply, 'id' | 'accepted' | 'first' | 'lastAppended'>

/** What the leader did with a forwarded batch. */
export type ReplyOutcome =
  /** It appended the batch, or a prefix of it. */
  | { readonly type: 'appended' }
  /** It rejected one attempt to send the batch, but may accept another. */
  | { readonly type: 'inconclusive' }
  | {
      /**
       * It appended nothing: the first command exceeds its limit, it lacks the batch's predecessor,
       * or it is overloaded or no longer the leader.
       */
      readonly type: 'too-large' | 'out-of-order' | 'refused'
      /** If not null, no later batch will be appended either (batch-order.ts, rule 3). */
      readonly lastAppended: number | null
    }

export function decodeReply(
  reply: Reply,
  { order, sent }: Pick<Batch<unknown>, 'order' | 'sent'>,
): ReplyOutcome {
  if (reply.accepted > 0) return { type: 'appended' }
  if (reply.lastAppended === undefined && isRetransmission(sent)) return { type: 'inconclusive' }
  const lastAppended = order === null ? null : (reply.lastAppended ?? null)
  if (reply.first.index === 0) return { type: 'too-large', lastAppended }
  const lacksPredecessor = order !== null && lastAppended !== null && order.previous > lastAppended
  return { type: lacksPredecessor ? 'out-of-order' : 'refused', lastAppended }
}
