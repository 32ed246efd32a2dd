/** Polls the status of every member. */
import { type EtcdClient, etcdClient } from '@coracle/etcd-client'
import { userEmpty } from '@coracle/etcd-protocol/errors'
import { addressOf, clientUrlOf, type MemberPlan } from '../processes/index.ts'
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
    client: etcdClient({
      endpoints: addressOf(member),
      waitForReady: false,
      allowStartingMember: true,
    }),
  }))
  return {
    observe: () =>
      Promise.all(
        clients.map(async ({ member, client }) => {
          const pid = findPid(member)
          const state = pid === null ? withoutStatus('down') : await fetchState(client)
          const { name } = member
          return { name, pid, url: clientUrlOf(member), ...state }
        }),
      ),
    async [Symbol.asyncDispose]() {
      await Promise.all(clients.map(({ client }) => client.close()))
    },
  }
}

type State = Pick<Row, 'role' | 'term' | 'revision'>

async function fetchState(client: EtcdClient): Promise<State> {
  try {
    const { memberId, leader, raftTerm, revision } = await client.status({ timeoutMs: TIMEOUT_MS })
    const role = leader === null ? 'no leader' : leader === memberId ? 'leader' : 'follower'
    return { role, term: raftTerm, revision }
  } catch (error) {
    // With authentication enabled, only users can read a member's status.
    return withoutStatus(String(error).includes(userEmpty.message) ? 'running' : 'starting')
  }
}

function withoutStatus(role: string): State {
  return { role, term: null, revision: null }
}
