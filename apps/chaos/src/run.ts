/** Injects a sequence of faults under constant load, checking the cluster after each fault. */
import { setTimeout } from 'node:timers/promises'
import { AbortScope } from '@coracle/raft-core/internal'
import { type ClusterOptions, startCluster } from './cluster.ts'
import { restoreCluster } from './restore-cluster.ts'
import {
  type Combinations,
  combinationsWith,
  EMBEDDED_COMBINATIONS,
  type Fault,
  type FaultContext,
  injectFaults,
  leaveBehind,
  changeRelease,
  restoreElsewhere,
  SERVER_COMBINATIONS,
  type ServerContext,
  upgradeSteps,
} from './faults.ts'
import { newGroupWorkload } from './groups/workload.ts'
import { expectBurstsEverywhere } from './load/bursts.ts'
import { catchUp, catchUpRepeatedly, plainWatch } from './load/catch-up.ts'
import { History } from './load/history.ts'
import { keepLeases, type Leases, OVERDUE_MS } from './load/leases.ts'
import { contendForLock } from './load/locks.ts'
import { KINDS, rewriteObjects } from './load/objects.ts'
import { REGISTERS, useRegisters } from './load/registers.ts'
import { newWatchChecker, type WatchChecker } from './load/watch-checker.ts'
import { watchRegisters } from './load/watchers.ts'
import { connect, type Member } from './member.ts'
import { expectPreferredLeader } from './priorities.ts'
import { randomFrom } from './random.ts'
import { type Report, Violation } from './report.ts'
import { expectGivenBack, type Resources, resourcesOf } from './resources.ts'
import { startStoreCluster, type TransportName } from './store/cluster.ts'
import { replaceInOneChange, STORE_COMBINATIONS } from './store/faults.ts'
import { newInsertWorkload } from './store/inserts.ts'
import { newLockWorkload } from './store/locks.ts'
import { changeStoreRelease } from './store/upgrade.ts'
import { finishes, until, WaitTimeout } from './until.ts'

export interface RunOptions extends ClusterOptions {
  /** Runs `startKvStore` members on this transport instead of servers. */
  readonly store: TransportName | null
  /** Runs many groups in each `startKvStore` member. */
  readonly hasGroups: boolean
  readonly seconds: number
  readonly seed: number
  /** Substring filter for fault names. An empty string selects all faults. */
  readonly only: string
  /** Ends the run early, with a summary. */
  readonly interruption: AbortSignal
}

/** The parts of a run that depend on the kind of cluster. */
interface Scenario<Context> {
  readonly combinations: Combinations<Context>
  /** Faults that follow the random ones, so that even a short run includes them. */
  readonly finalFaults: readonly Fault<Context>[]
  /** The steps of rolling upgrades and rollbacks. */
  readonly upgrades?: readonly Fault<Context>[]
  /** Starts workloads in addition to registers, watchers and leases. */
  readonly workloads?: (checker: WatchChecker, signal: AbortSignal) => readonly Promise<void>[]
  /** Checks after each fault that the additional workloads have recovered. */
  readonly expectProgress?: () => Promise<void>
}

/** Runs until the time limit or the first violation, which is recorded in `report`. */
export async function run(options: RunOptions, report: Report): Promise<void> {
  const { store, hasGroups, size, seed, earlierProgram } = options
  const random = randomFrom(seed)
  if (store === null) {
    await using cluster = await startCluster(options, report)
    const context = { cluster, history: new History(cluster.firstRevision), report, random }
    await supervise(context, () => testServers(context, options))
  } else if (hasGroups) {
    // Each group has `size` members, so one process is always free to receive a replica.
    await using cluster = await startStoreCluster('groups', store, size + 1, report)
    const context = { cluster, report, random }
    const groups = newGroupWorkload(cluster, report)
    await supervise(context, async () => {
      await loadUnderFaults(context, options, {
        combinations: combinationsWith({}),
        finalFaults: [leaveBehind],
        workloads: (_, signal) => [groups.run(signal)],
        expectProgress: () => groups.compareMembers(),
      })
      await groups.compareMembers()
    })
  } else {
    await using cluster = await startStoreCluster('store', store, size, report, earlierProgram)
    const context = { cluster, report, random }
    const locks = newLockWorkload(cluster, report)
    const inserts = newInsertWorkload(cluster, report)
    await supervise(context, () =>
      loadUnderFaults(context, options, {
        combinations: STORE_COMBINATIONS,
        // Upgrades force snapshot transfers themselves, and a replacement would discard the other release's data.
        finalFaults: earlierProgram === null ? [leaveBehind, replaceInOneChange] : [],
        upgrades: upgradeSteps(context, earlierProgram, (member, program) =>
          changeStoreRelease(member, program, inserts, context),
        ),
        workloads: (_, signal) => [locks.run(signal), inserts.run(signal)],
        async expectProgress() {
          await locks.expectProgress()
          for (const member of cluster.members) await inserts.expectAllOn(member)
        },
      }),
    )
  }
}

/** Runs `test` once the cluster serves, and keeps the data and logs after a violation. */
async function supervise(context: FaultContext, test: () => Promise<void>): Promise<void> {
  const { cluster, report } = context
  try {
    await settle(context)
    await test()
  } catch (error) {
    fail(report, error)
  }
  if (!report.signal.aborted) return
  await cluster.keep()
  report.log(`data and logs of the members are kept in ${cluster.directory}`)
}

async function testServers(context: ServerContext, options: RunOptions): Promise<void> {
  const { cluster, history, random, report } = context
  const levels = new Map<Member, Resources>()
  for (const member of cluster.members)
    levels.set(member, await until('resources are measured', () => resourcesOf(member)))
  await loadUnderFaults(context, options, {
    combinations: cluster.isEmbedded ? EMBEDDED_COMBINATIONS : SERVER_COMBINATIONS,
    finalFaults: [leaveBehind],
    upgrades: upgradeSteps(context, options.earlierProgram, changeRelease),
    workloads: (checker, signal) => [
      rewriteObjects(cluster, report, signal),
      catchUpRepeatedly(cluster, history, report, signal),
      history.compactUntil(cluster, checker, report, signal),
      contendForLock(cluster, report, signal),
    ],
  })
  await expectCatchUpEverywhere(context)
  await expectBurstsEverywhere(cluster, report)
  await restoreElsewhere(context)
  await expectGivenBack(cluster, levels, report)
  if (options.hasPriorities) await expectPreferredLeader(cluster.members[0] as Member, report)
  // This comes last, because restarts hide leaks.
  if (cluster.isEmbedded)
    await restoreCluster(cluster.members, random.pick(cluster.members), report)
}

async function loadUnderFaults<Context extends FaultContext>(
  context: Context,
  options: RunOptions,
  {
    combinations,
    finalFaults,
    upgrades = [],
    workloads = () => [],
    expectProgress,
  }: Scenario<Context>,
): Promise<void> {
  const { cluster, report } = context
  const load = new AbortScope(report.signal)
  const { signal } = load
  const checker = newWatchChecker(report)
  const leases = keepLeases(cluster, report, signal)
  const work = Promise.all([
    useRegisters(cluster, checker, report, signal),
    watchRegisters(cluster, checker, signal),
    ...workloads(checker, signal),
    leases.done,
  ]).catch((error: unknown) => fail(report, error))
  const expectRecovery = async (): Promise<void> => {
    await settle(context)
    await expectSame(context)
    await expectWatchersCurrent(context, checker)
    await expectNoneOverdue(leases, report, OVERDUE_MS)
    await expectProgress?.()
    report.signal.throwIfAborted()
  }
  const injectFor = async (seconds: number): Promise<void> => {
    const endsAt = performance.now() + seconds * 1_000
    while (performance.now() < endsAt && !options.interruption.aborted) {
      await injectFaults(context, combinations, options.only)
      await expectRecovery()
    }
    for (const fault of finalFaults) {
      await fault(context)
      await expectRecovery()
    }
  }
  // Divide the time evenly between the stages of the upgrades.
  const share = options.seconds / (upgrades.length + 1)
  await injectFor(share)
  for (const upgradeOne of upgrades) {
    if (options.interruption.aborted) break
    await upgradeOne(context)
    await expectRecovery()
    await injectFor(share)
  }
  load.abort()
  await finishes('the load', work)
  await expectAllEnd(leases)
}

function fail(report: Report, error: unknown): void {
  if (error instanceof Violation) return report.violation(error.rule, error.message)
  // A timeout after the faults have ended is a violation.
  const rule = error instanceof WaitTimeout ? 'recovery after faults' : 'no unexpected error'
  report.violation(rule, error instanceof Error ? (error.stack ?? error.message) : String(error))
}

/** Waits until every member can write a key and read it back. */
async function settle({ cluster, report }: FaultContext): Promise<void> {
  await Promise.all(
    cluster.members.map(({ name, client }) =>
      until(`${name} serves`, async () => {
        const value = `${Math.random()}`
        await client.put(`serves/${name}`, value)
        return (await client.get(`serves/${name}`))?.text === value
      }),
    ),
  )
  await cluster.prepareForFault?.()
  report.log('all members serve')
  await setTimeout(500)
}

/** Checks that all members have the same data at the same revision. */
async function expectSame({ cluster, report }: FaultContext): Promise<void> {
  const hashes = await until('all members return their hash', () => cluster.hashes())
  if (new Set(hashes).size === 1) report.count('consistency checks of all members')
  else report.violation('members are consistent', `their hashes are ${hashes.join(', ')}`)
}

async function expectWatchersCurrent(
  { cluster, report }: FaultContext,
  checker: WatchChecker,
): Promise<void> {
  const { revision } = await until('a marker is written', () =>
    cluster.anyClient().put(`${REGISTERS}marker`, `${Math.random()}`),
  )
  await until(
    `all watchers have revision ${revision}`,
    async () => checker.receivedByAll >= revision || report.signal.aborted,
  )
}

/**
 * Checks historical watches on an idle cluster with new connections, so that other traffic cannot
 * mask a stall.
 */
async function expectCatchUpEverywhere({ cluster, history, report }: ServerContext): Promise<void> {
  for (const url of cluster.members.flatMap(({ urls }) => Object.values(urls)))
    for (const { prefix } of KINDS) {
      await using client = connect([url])
      await finishes(
        `a list and a watch of ${prefix} at ${url}`,
        catchUp(client, { prefix, history, report, watch: plainWatch }),
      )
    }
}

async function expectNoneOverdue(leases: Leases, report: Report, byMs: number): Promise<void> {
  const late = await until('the leases can be read', () => leases.overdue(byMs))
  if (late.length > 0)
    report.violation('leases expire', `${late.join(', ')} should have expired ${byMs / 1000} s ago`)
}

async function expectAllEnd(leases: Leases): Promise<void> {
  await until('all abandoned leases have expired', async () => {
    await leases.overdue(0)
    return leases.left === 0
  })
}
