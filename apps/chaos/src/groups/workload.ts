/** Runs the linearizability workload in many groups, and keeps replacing them with new groups. */
import { setTimeout } from 'node:timers/promises'
import { AbortScope } from '@coracle/raft-core'
import { useRegisters } from '../load/registers.ts'
import { type Report, Violation } from '../report.ts'
import type { StoreClient } from '../store/client.ts'
import { hashOf, type StoreCluster } from '../store/cluster.ts'
import type { StoreMember } from '../store/member.ts'
import { until } from '../until.ts'

export interface GroupWorkload {
  run(signal: AbortSignal): Promise<void>
  /** Compares the members of every group, and then deletes the groups whose load has ended. */
  compareMembers(): Promise<void>
}

const ACTIVE_GROUPS = 20
const CLIENTS_PER_GROUP = 2
/** Makes a new group start every two seconds on average, so that most faults include a creation. */
const MAX_LIFETIME_MS = 80_000
const DELETE_TIMEOUT_MS = 30_000
/** Only the default group has watchers. */
const NO_WATCHERS = { acknowledged(): void {} }

export function newGroupWorkload({ members }: StoreCluster, report: Report): GroupWorkload {
  const groups = new Map<string, 'active' | 'retired' | 'deleted'>()

  const clientOf = (group: string): StoreClient =>
    (members[Math.floor(Math.random() * members.length)] as StoreMember).client.inGroup(group)

  async function useNewGroup(signal: AbortSignal): Promise<void> {
    const group = `group-${groups.size}`
    groups.set(group, 'active')
    report.count('groups created')
    using lifetime = new AbortScope(signal)
    const expire = async (): Promise<void> => {
      await setTimeout(Math.random() * MAX_LIFETIME_MS, null, { signal }).catch(() => {})
      lifetime.abort()
    }
    const target = { anyClient: () => clientOf(group) }
    const options = { prefix: `${group}/`, concurrency: CLIENTS_PER_GROUP }
    await Promise.all([
      useRegisters(target, NO_WATCHERS, report, lifetime.signal, options),
      expire(),
    ])
    groups.set(group, 'retired')
  }

  async function compare(group: string): Promise<void> {
    const { revision } = await until(`${group} serves`, () => clientOf(group).put('compared', ''))
    // This comes before the reads, which would start the group themselves.
    for (const { name, client } of members)
      await until(`${name} has started ${group}`, async () =>
        (await client.call('listGroups', [])).includes(group),
      )
    const hashes = await until(`all members of ${group} return their hash`, () =>
      Promise.all(members.map(({ client }) => hashOf(client.inGroup(group), revision))),
    )
    if (new Set(hashes).size > 1)
      throw new Violation('members are consistent', `${group} has the hashes ${hashes.join(', ')}`)
    report.count('consistency checks of a group')
  }

  /** Deletes one member at a time, so that the remaining members still send it messages. */
  async function remove(group: string): Promise<void> {
    for (const { name, client } of members)
      await until(`${name} has deleted ${group}`, () =>
        client.call('deleteGroup', [group], DELETE_TIMEOUT_MS),
      )
    groups.set(group, 'deleted')
    report.count('groups deleted')
  }

  async function expectDeletionsPermanent(): Promise<void> {
    for (const { name, client } of members) {
      const stored = await until(`${name} lists its groups`, () => client.call('listGroups', []))
      const revived = stored.find((group) => groups.get(group) === 'deleted')
      if (revived !== undefined)
        throw new Violation('deletion is permanent', `${name} has ${revived} again`)
    }
  }

  return {
    async run(signal) {
      const slots = Array.from({ length: ACTIVE_GROUPS }, async () => {
        while (!signal.aborted) await useNewGroup(signal)
      })
      await Promise.all(slots)
    },
    async compareMembers() {
      const checks = [...groups].map(async ([group, state]) => {
        if (state !== 'deleted') await compare(group)
        if (state === 'retired') await remove(group)
      })
      await Promise.all(checks)
      await expectDeletionsPermanent()
    },
  }
}
