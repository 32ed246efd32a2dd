import { fromBigInt } from '@coracle/etcd-protocol'
import { fetchBackup } from '../health/backup.ts'
import { diagnose, isFreeze, findLeader, type MemberFacts } from '../health/diagnosis.ts'
import { type ClusterClients, pollMembers } from '../health/poll.ts'
import { ConsoleError, nullIfUnsupported } from './failure.ts'
import type { Caller, Handlers } from './operation.ts'
import { MEMBER_TIMEOUT_MS, pollThroughMember } from './reports.ts'

/**
 * Downtime counters are reset if polling pauses for longer than this, because a member may have
 * recovered during the pause.
 */
const MAX_GAP_MS = 15_000

/**
 * Creates the cluster operation handlers. For an etcd cluster, `clients` is required, because etcd
 * cannot forward status requests to other members.
 */
export function clusterOperations(
  clients: ClusterClients | undefined,
): Handlers<'cluster' | 'moveLeader' | 'disarm'> {
  const withDowntime = downtimeTracker()
  const pollEtcd = ({ options }: Caller) => {
    if (clients === undefined)
      throw new ConsoleError('unsupported', 'cannot query individual members')
    return pollMembers(clients, { ...options, timeoutMs: MEMBER_TIMEOUT_MS })
  }
  return {
    async cluster(_request, caller) {
      const reported = await pollThroughMember(caller).catch(nullIfUnsupported)
      const polled = reported ?? (await pollEtcd(caller))
      const backup = await fetchBackup(caller.etcd, caller.options)
      // Do not report members as unresponsive just because the request was aborted.
      caller.options.signal?.throwIfAborted()
      const members = withDowntime(polled.members).sort((a, b) => a.name.localeCompare(b.name))
      const facts = { ...polled, members, backup }
      return {
        id: facts.clusterId,
        leaderId: findLeader(facts)?.id ?? null,
        members,
        alarms: facts.alarms.map((alarm) => ({ ...alarm, isFreeze: isFreeze(alarm) })),
        ...(reported && { elections: reported.elections }),
        ...(backup && { backup }),
        findings: diagnose(facts),
      }
    },
    async moveLeader({ id }, caller) {
      const { etcd, options } = caller
      const target = BigInt(`0x${id}`)
      const moving = etcd.raw.call(
        'coracle.Inspection/MoveLeader',
        { targetID: fromBigInt(target) },
        options,
      )
      if ((await moving.catch(nullIfUnsupported)) !== null) return null
      const facts = await pollEtcd(caller)
      const endpoint = facts.members.find((member) => member === findLeader(facts))?.endpoint
      if (endpoint === undefined) throw new ConsoleError('conflict', 'The leader is unreachable.')
      await clients?.at(endpoint).moveLeader(target, options)
      return null
    },
    async disarm({ memberId, type }, { etcd, options }) {
      await etcd.alarms.disarm({ memberId: BigInt(`0x${memberId}`), type }, options)
      return null
    },
  }
}

/**
 * Tracks how long each member has been unresponsive. The console measures this itself, because etcd
 * does not report it and Coracle resets it on a leader change.
 */
function downtimeTracker() {
  let silentSince = new Map<string, number>()
  let polledAt = 0
  return <Member extends MemberFacts>(members: readonly Member[]): Member[] => {
    const now = performance.now()
    if (now - polledAt > MAX_GAP_MS) silentSince.clear()
    polledAt = now
    const silent = members.filter(({ status }) => status === null)
    silentSince = new Map(
      silent.map(({ id, silentMs = 0 }) => [
        id,
        Math.min(silentSince.get(id) ?? now, now - silentMs),
      ]),
    )
    return members.map((member) => ({
      ...member,
      silentMs: now - (silentSince.get(member.id) ?? now),
    }))
  }
}
