import type { RaftNode } from '@coracle/raft-core'
import { DEFAULT_VOTERS } from '../options.ts'
import { describePeer } from '../protocol/describe.ts'
import { hasData, type Reply } from '../protocol/messages.ts'
import { SUCCESSOR } from '../protocol/rollout.ts'
import type { Parts } from './parts.ts'
import { WaitingLog } from './waiting-log.ts'

/** A hand-over fails after this many election timeouts without progress: enough for an election. */
const PATIENT_TIMEOUTS = 4
/** And after this many in all, since a successor may follow the log and never catch up. */
const MAX_TIMEOUTS = 60

const LEADER = 'a leader to answer'

/** Resolves when a closing member has no vote that another could take, or has logged why it keeps it. */
export async function handVoteOver(
  node: RaftNode,
  { self, settings, lifetime }: Parts,
  askLeader: () => Promise<Reply | undefined>,
): Promise<void> {
  const { environment, electionMs } = settings
  const waiting = new WaitingLog(self, settings)
  let { membershipIndex } = node.status()
  for (let spent = 0, idle = 0; ;) {
    const roundAtMs = environment.now()
    const awaited = await findAwaited(node, askLeader)
    if (awaited === undefined) return
    if (idle >= PATIENT_TIMEOUTS || spent >= MAX_TIMEOUTS) {
      const message =
        `${describePeer(self)} closes with its vote, after waiting in vain for ${awaited}. ` +
        'Unless all members are stopping, keep its directory: the others may need it for a majority'
      return settings.log({ level: 'warn', type: 'hand-over-failed', message, fields: { ...self } })
    }
    if (awaited === SUCCESSOR) waiting.report(awaited)
    await lifetime.sleep(settings.node.tickMs)
    // While this process is paused, as by other work of its shutdown, nobody can answer it.
    const timeouts = Math.min(1, (environment.now() - roundAtMs) / electionMs)
    const previous = membershipIndex
    membershipIndex = node.status().membershipIndex
    spent += timeouts
    idle = awaited === SUCCESSOR || membershipIndex !== previous ? 0 : idle + timeouts
  }
}

async function findAwaited(
  node: RaftNode,
  askLeader: () => Promise<Reply | undefined>,
): Promise<string | undefined> {
  const { voters, outgoing, learners } = node.status().membership
  if (learners.length === 0 && voters.length <= DEFAULT_VOTERS) return undefined
  const reply = await askLeader()
  // A leader of release 0.2 takes no votes back.
  if (hasData(reply) && reply.from === undefined) return undefined
  if (hasData(reply) && reply.report !== undefined) return reply.report.awaited
  return [...voters, ...outgoing].includes(node.id) ? LEADER : undefined
}
