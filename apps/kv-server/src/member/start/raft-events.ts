/** Logs the Raft events that are relevant to operators. */
import type { Trace } from '@coracle/raft-core'
import type { Log } from '../../base/log/log.ts'

/**
 * Creates a trace callback that logs Raft events. It is called for every Raft message, so it must
 * be fast. `node-failed` events are logged by `runMember` instead.
 */
export function logEvents(log: Log): Trace {
  let leader: string | null = null
  return (event) => {
    switch (event.type) {
      case 'role-changed':
        leader = logRole(log, event, leader)
        return
      case 'election-started':
        log.info({ term: event.term, 'pre-vote': event.preVote }, 'starting an election')
        return
      case 'membership-changed':
        log.info({ voters: event.membership.voters }, 'membership changed')
        return
      case 'snapshot-taken':
        log.info({ index: event.position.index }, 'saved snapshot')
        return
      case 'snapshot-installed':
        log.info({ index: event.position.index }, 'installed snapshot from leader')
        return
      case 'node-removed':
        log.warn({ index: event.index }, 'the member has been permanently removed from the cluster')
        return
      case 'snapshot-send-failed':
        log.warn({ 'peer-id': event.peer, error: String(event.cause) }, 'failed to send snapshot')
        return
      case 'peer-fell-behind':
        log.warn({ 'peer-id': event.peer }, 'peer is too slow to catch up; check its disk and link')
        return
      case 'peer-is-foreign':
        log.error(
          { 'peer-id': event.peer },
          'peer belongs to another cluster; find out which side has the data that you need, and restart the other with an empty data directory',
        )
        return
      case 'leader-stalled':
        log.warn({ term: event.term, why: event.why }, 'leader stalled for an election timeout')
        return
      case 'message-sent':
        if (event.message === 'timeout-now')
          log.info({ term: event.term, 'transferee-id': event.to }, 'transferring leadership')
        return
      case 'vote-granted':
      case 'vote-refused':
      case 'entries-appended':
      case 'entries-truncated':
      case 'entries-committed':
      case 'entries-applied':
      case 'message-received':
      case 'message-ignored':
      case 'node-failed':
        return
    }
  }
}

type RoleChanged = Extract<Parameters<Trace>[0], { type: 'role-changed' }>

/** Logs a role change and returns the current leader. */
function logRole(log: Log, event: RoleChanged, before: string | null): string | null {
  const { role, term, leader } = event
  log.debug({ role, term, leader }, 'role changed')
  if (leader === before) return before
  if (role === 'leader') log.info({ term, 'leader-id': leader }, 'became leader')
  else if (leader === null) log.warn({ term, 'lost-leader-id': before }, 'lost leader')
  else log.info({ term, 'leader-id': leader }, 'elected leader')
  return leader
}
