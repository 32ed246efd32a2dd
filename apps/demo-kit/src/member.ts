/** The parts of a member's program that do not depend on its state machine. */
import { describeEvent, type RaftEvent, type RunningNode } from '@coracle/raft-core'
import { parseAddress } from '@coracle/raft-core/transport'
import { HttpError, type Routes } from './http.ts'

/** A `trace` callback that prints elections and received snapshots. */
export function printEvents(event: RaftEvent): void {
  if (event.type === 'role-changed' && event.role === 'leader')
    console.log(`  ${describeEvent(event)}`)
  if (event.type === 'snapshot-installed')
    console.log(`  ${event.node} installed a snapshot at log index ${event.position.index}`)
}

export function adminRoutes(node: RunningNode): Routes {
  const { id } = node
  return {
    'GET /status'() {
      const { role, leader, term, appliedIndex, firstIndex, membership } = node.status()
      const { voters, learners } = membership
      return {
        id,
        pid: process.pid,
        role,
        leader,
        term,
        appliedIndex,
        firstIndex,
        voters,
        learners,
      }
    },

    async 'PUT /members/:name'({ name, body, signal }) {
      const address = String(body)
      if (parseAddress(address) === null)
        throw new HttpError(400, "the body must be the member's Raft address, as host:port")
      if (
        node.status().membership.peers.some((peer) => peer.address === address && peer.id !== name)
      )
        throw new HttpError(409, 'another member has this address')
      const { voters } = await node.addMember({ id: name, address }, { signal })
      return { voters }
    },

    async 'DELETE /members/:name'({ name }) {
      const { voters } = await node.changeMembership([{ type: 'remove', id: name }])
      return { voters }
    },
  }
}

/** Resolves when a signal arrives, the launcher exits or the node is removed. Rejects if it fails. */
export async function runUntilStopped(node?: RunningNode): Promise<void> {
  const shutdown = new Promise<null>((resolve) => {
    for (const event of ['SIGINT', 'SIGTERM', 'disconnect']) process.on(event, () => resolve(null))
  })
  process.send?.('ready')
  const error = await Promise.race([node?.stopped ?? shutdown, shutdown])
  if (process.connected) process.disconnect()
  if (error !== null && node?.status().removed !== true) throw error
}
