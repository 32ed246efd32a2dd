import type { Message } from '@coracle/raft-core'
import type { DiskView, Property } from '../observers/observer.ts'

/**
 * Votes, vote requests and acknowledgements are sent only after the corresponding state is durable
 * (Fig. 2, persistent state; thesis 3.8). A node votes for at most one candidate per term, even
 * across restarts.
 */
export const persistBeforeSend: Property = {
  name: 'persist before send',
  watch(violated) {
    const votes = new Map<string, string>()
    return {
      sent({ id, disk }, message) {
        const broken = notDurable(disk, message)
        if (broken !== null) violated(`${id} sends ${broken}, which is not durable`)
        const candidate = voteIn(message)
        if (candidate === null) return
        const ballot = `${id} in term ${message.term}`
        const other = votes.get(ballot) ?? candidate
        if (other !== candidate) violated(`${ballot} voted for ${other} and for ${candidate}`)
        votes.set(ballot, candidate)
      },
    }
  },
}

function voteIn(message: Message): string | null {
  if (message.type === 'request-vote') return message.from
  return message.type === 'request-vote-reply' && message.granted ? message.to : null
}

function notDurable(disk: DiskView, message: Message): string | null {
  // The node has already persisted a later term, so this message is obsolete and needs no check.
  if (disk.term > message.term) return null
  const candidate = voteIn(message)
  if (candidate !== null && (disk.term < message.term || disk.votedFor !== candidate))
    return `a vote for ${candidate} in term ${message.term}`
  if (message.type !== 'append-entries-reply' || !message.accepted) return null
  if (Math.max(disk.lastIndex, disk.snapshotIndex) < message.index)
    return `an acknowledgement up to ${message.index}`
  return null
}
