/** Polls the status of every member. */
import { etcdClient, type Status } from '@coracle/etcd-client'
import { addressOf, clientUrlOf, type MemberPlan, statusOf } from '../processes/index.ts'
import type { Row } from './table.ts'

export interface Observer extends AsyncDisposable {
  /** Returns one row per member, including unresponsive members. */
  observe(): Promise<readonly Row[]>
}

/** The status request timeout. A healthy local member responds within milliseconds. */
const TIMEOUT_MS = 1_000

export function observeMembers(
  members: readonly MemberPlan[],
  findPid: (member: MemberPlan) => number | null,
): Observer {
  const clients = members.map((member) => ({
    member,
    client: etcdClient({ endpoints: addressOf(member), waitForReady: false }),
  }))
  return {
    observe: () =>
      Promise.all(
        clients.map(async ({ member, client }) => {
          const pid = findPid(member)
          const status = pid === null ? null : await statusOf(client, TIMEOUT_MS)
          const { name } = member
          return { name, pid, url: clientUrlOf(member), ...classifyMember(pid, status) }
        }),
      ),
    async [Symbol.asyncDispose]() {
      await Promise.all(clients.map(({ client }) => client.close()))
    },
  }
}

function classifyMember(
  pid: number | null,
  status: Status | null,
): Pick<Row, 'role' | 'term' | 'revision'> {
  if (status === null)
    return { role: pid === null ? 'down' : 'starting', term: null, revision: null }
  const { memberId, leader, raftTerm: term, revision } = status
  const role = leader === null ? 'no leader' : leader === memberId ? 'leader' : 'follower'
  return { role, term, revision }
}
