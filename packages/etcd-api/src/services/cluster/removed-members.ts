/**
 * Cleans up the attributes and alarms of removed members. The current leader retries until it
 * succeeds.
 */
import { encodeCommand } from '@coracle/kv-state-machine'
import type { NodeId } from '@coracle/raft-core'
import type { ServiceContext } from '../context/context.ts'

/** Runs the cleanup once per election timeout. */
export function removeMemberData(context: ServiceContext): Disposable {
  const { environment, electionTimeoutMs } = context.options
  let isRunning = false
  const check = async (): Promise<void> => {
    const ids = formerMembers(context)
    if (isRunning || ids.length === 0) return
    isRunning = true
    const command = encodeCommand({ type: 'forget-members', request: { ids } })
    await context.proposeOwn(command).finally(() => {
      isRunning = false
    })
  }
  const stop = environment.every(electionTimeoutMs, () => {
    // Failures are retried on the next check.
    check().catch(() => {})
  })
  return { [Symbol.dispose]: stop }
}

/**
 * Lists removed members that still have stored data. Empty on followers and while a membership
 * change is uncommitted.
 */
function formerMembers({ options: { node, stateMachine } }: ServiceContext): readonly NodeId[] {
  const { role, membership, membershipIndex, commitIndex } = node.status()
  if (role !== 'leader' || membershipIndex > commitIndex) return []
  const present = new Set([...membership.voters, ...membership.outgoing, ...membership.learners])
  const published = stateMachine.members().map(({ id }) => id)
  const alarmed = stateMachine.alarms().map(({ memberId }) => memberId)
  const gone = new Set(membership.removed.map(({ id }) => id))
  // Only clear the alarms of members that were actually removed. An alarm can also be raised for an
  // arbitrary id, and an operator must clear that one manually.
  return [
    ...published.filter((id) => !present.has(id)),
    ...alarmed.filter((id) => gone.has(id) && !published.includes(id)),
  ]
}
