/** Runs the linearizability workload in many groups, which keep moving and being replaced. */
import { setTimeout } from 'node:timers/promises'
import { AbortScope } from '@coracle/raft-core/internal'
import { useRegisters } from '../load/registers.ts'
import { type Report, Violation } from '../report.ts'
import type { StoreCluster } from '../store/cluster.ts'
import { until } from '../until.ts'
import { Group } from './group.ts'

export interface GroupWorkload {
  run(signal: AbortSignal): Promise<void>
  /** Compares the members of every group, and then deletes the groups whose load has ended. */
  compareMembers(): Promise<void>
}

const ACTIVE_GROUPS = 20
const CLIENTS_PER_GROUP = 2
/** Makes a new group start every two seconds on average, so that most faults include a creation. */
const MAX_LIFETIME_MS = 80_000
const MAX_MOVE_INTERVAL_MS = 10_000
const MAX_WRITE_INTERVAL_MS = 200
/** Only the default group has watchers. */
const NO_WATCHERS = { acknowledged(): void {} }

export function newGroupWorkload({ members }: StoreCluster, report: Report): GroupWorkload {
  const groups = new Map<Group, 'active' | 'retired'>()
  const deleted = new Set<string>()
  let created = 0

  async function useNewGroup(signal: AbortSignal): Promise<void> {
    const group = new Group(`group-${created++}`, members, report)
    groups.set(group, 'active')
    await group.create()
    using lifetime = new AbortScope(signal)
    const repeat = async (maxIntervalMs: number, step: () => Promise<void>): Promise<void> => {
      while (await sleepUpTo(maxIntervalMs, lifetime.signal)) await step()
    }
    const options = { prefix: `${group.name}/`, concurrency: CLIENTS_PER_GROUP }
    await Promise.all([
      useRegisters(group, NO_WATCHERS, report, lifetime.signal, options),
      repeat(MAX_WRITE_INTERVAL_MS, () => group.write()),
      repeat(MAX_MOVE_INTERVAL_MS, () => group.move()),
      sleepUpTo(MAX_LIFETIME_MS, signal).then(() => lifetime.abort()),
    ])
    groups.set(group, 'retired')
  }

  async function expectDeletionsPermanent(): Promise<void> {
    for (const { name, client } of members) {
      const stored = await until(`${name} lists its groups`, () => client.call('listGroups', []))
      const revived = stored.find((group) => deleted.has(group))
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
        await group.check()
        if (state === 'active') return
        await group.delete()
        groups.delete(group)
        deleted.add(group.name)
      })
      await Promise.all(checks)
      await expectDeletionsPermanent()
    },
  }
}

/** Sleeps for a random time. Resolves with false as soon as the signal aborts. */
function sleepUpTo(maxMs: number, signal: AbortSignal): Promise<boolean> {
  return setTimeout(Math.random() * maxMs, true, { signal }).catch(() => false)
}
