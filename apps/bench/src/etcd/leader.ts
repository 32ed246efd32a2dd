import { codecsOf, type Int64, toUnsigned } from '@coracle/etcd-protocol'
import { call, connect } from './streams.ts'

const TIMEOUT_MS = 20_000

/**
 * Transfers leadership to the first member. Puts sent to a follower need an extra hop, so results
 * are only comparable if both clusters have the same leader.
 */
export async function leadFirst(addresses: readonly string[]): Promise<void> {
  const deadline = performance.now() + TIMEOUT_MS
  while (performance.now() < deadline) {
    const members = await Promise.all(addresses.map(statusOf))
    const [first] = members
    const leader = members.find((member) => member !== null && member.id === member.leader)
    if (first && leader === first && members.every((each) => each?.leader === first.id)) return
    if (first && leader) await moveLeader(leader.address, first.memberId)
    await new Promise((resolve) => setTimeout(resolve, 200))
  }
  throw new Error(`${addresses[0]} did not become the leader within ${TIMEOUT_MS} ms`)
}

interface Status {
  readonly address: string
  readonly memberId: Int64
  readonly id: bigint
  readonly leader: bigint
  readonly revision: bigint
}

/** Returns the member's status, or null if the member does not respond. */
export async function statusOf(address: string): Promise<Status | null> {
  const { requests, responses } = codecsOf('etcdserverpb.Maintenance/Status')
  const client = connect(address)
  try {
    const path = '/etcdserverpb.Maintenance/Status'
    const { header, leader } = responses.decode(await call(client, path, requests.encode({})))
    const memberId = header?.member_id ?? 0
    const revision = toUnsigned(header?.revision ?? 0)
    return { address, memberId, id: toUnsigned(memberId), leader: toUnsigned(leader), revision }
  } catch {
    return null
  } finally {
    client.close()
  }
}

async function moveLeader(address: string, targetID: Int64): Promise<void> {
  const { requests } = codecsOf('etcdserverpb.Maintenance/MoveLeader')
  const client = connect(address)
  // Ignore errors, because the caller retries.
  await call(client, '/etcdserverpb.Maintenance/MoveLeader', requests.encode({ targetID })).catch(
    () => {},
  )
  client.close()
}

/** Adds a learner and returns a function that removes it. */
export async function addLearner(
  address: string,
  peerUrl: string,
): Promise<() => Promise<unknown>> {
  const send = (method: string, request: Uint8Array): Promise<Uint8Array> => {
    const client = connect(address)
    return call(client, `/etcdserverpb.Cluster/${method}`, request).finally(() => client.close())
  }
  const add = codecsOf('etcdserverpb.Cluster/MemberAdd')
  const remove = codecsOf('etcdserverpb.Cluster/MemberRemove')
  const request = add.requests.encode({ peerURLs: [peerUrl], isLearner: true })
  const { member } = add.responses.decode(await send('MemberAdd', request))
  return () => send('MemberRemove', remove.requests.encode({ ID: member?.ID ?? 0 }))
}
