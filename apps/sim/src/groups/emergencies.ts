/**
 * Concurrent operators, faults and at most one disaster. Nobody knows the right result of each call, so the
 * run checks what the results claim, and that the hosts then converge.
 */
import type { ClusterId } from '@coracle/raft-core'
import type { World } from '../operator/world.ts'
import { Deployment } from './deployment.ts'
import { drawUnloading, type Host, RECOVERY_TIMEOUTS, type Replica } from './host.ts'
import { NameHistory } from './name-history.ts'
import { Operators } from './operators.ts'
import { awaitRest } from './rest.ts'

const FAULT_TIMEOUTS = 4

interface Run {
  readonly deployment: Deployment
  readonly operators: Operators
  readonly histories: readonly NameHistory[]
}

export async function operateConcurrently(world: World): Promise<void> {
  const { random } = world
  const hasFaults = random.chance(0.75)
  const deployment = new Deployment(world, random.whole(3, 5), {
    isHarsh: true,
    hasFaults,
    maxPacedGroups: random.pick([1, undefined]),
    ...drawUnloading(world, 0.5),
  })
  const operators = new Operators(deployment)
  // With the default form of `create`, no fault may give a name a second group.
  const histories = ['a', 'b', 'c'].map(
    (name) => new NameHistory(world, name, { mayConflict: hasFaults && random.chance(0.5) }),
  )
  const run = { deployment, operators, histories }
  for (const host of deployment.hosts)
    host.onCluster = (name, cluster, createdAtMs) =>
      histories.find((each) => each.name === name)?.noteReplica(cluster, createdAtMs)
  const withFaults = (work: () => Promise<unknown>): Promise<unknown> =>
    hasFaults ? deployment.faults.during(work, FAULT_TIMEOUTS) : work()

  await world.eventually('the hosts have started', () => deployment.hosts.every((h) => h.running))
  const disaster = hasFaults ? random.pick([null, loseProcesses, restoreDirectories]) : null
  await withFaults(async () => {
    await Promise.all(histories.slice(1).map((history) => operators.act(history, 'create')))
    await operate(run, 8)
    if (hasFaults && random.chance(0.5)) await actOnOutdatedProcess(run)
    await disaster?.(run)
    await operate(run, 4)
  })
  for (const host of deployment.hosts) host.isCalm = true
  world.network.heal()
  await converge(run, { mayRecover: disaster === loseProcesses })
  await awaitRest(deployment)
  for (const history of histories)
    await checkName(run, history, { isIntact: disaster !== restoreDirectories })
}

async function operate({ deployment, operators, histories }: Run, calls: number): Promise<void> {
  const { world } = deployment
  const operator = async (): Promise<void> => {
    for (let left = calls; left > 0; left--) {
      await world.sleepTimeouts(world.random.exponential(1))
      await operators.act(world.random.pick(histories))
    }
  }
  await Promise.all([operator(), operator(), operator()])
}

/** A process misses some changes. Its operator acts while the others are restarting, or still unreachable. */
async function actOnOutdatedProcess({ deployment, operators, histories }: Run): Promise<void> {
  const { world } = deployment
  const { random, network } = world
  const [outdated, ...others] = random.shuffle(deployment.hosts) as [Host, ...Host[]]
  const onOthers = (call: 'write' | 'move'): Promise<unknown> =>
    Promise.all(histories.map((history) => operators[call](history, random.pick(others))))
  for (const { address } of others) network.partition(outdated.address, address)
  await world.sleepTimeouts(4)
  if (random.chance(0.3)) await onOthers('move')
  await onOthers('write')
  for (const host of others) host.isLoadingSlowly = true
  await Promise.all(others.map((host) => host.restart()))
  if (random.chance(0.7)) network.heal()
  const call = random.pick(['recover', 'recover', 'backup'] as const)
  await Promise.all(histories.map((history) => operators[call](history, outdated)))
  for (const host of others) host.isLoadingSlowly = false
  network.heal()
}

function writesOn(hosts: readonly Host[]): readonly number[] {
  return hosts.flatMap(({ stored }) => [...stored.values()].flatMap(({ writes }) => [...writes]))
}

/** A replica whose removal is committed may be deleted at any time, so it preserves no write. */
function forgetRemovedReplicas(hosts: readonly Host[]): void {
  for (const witness of hosts)
    for (const name of witness.stored.keys()) {
      const status = witness.statusOf(name)
      if (status === undefined || status.membershipIndex > status.commitIndex) continue
      for (const host of hosts) {
        const stored = host.stored.get(name)
        // A replica has no status while it starts.
        const own = host.statusOf(name) ?? stored?.finalStatus
        if (status.membership.removed.some(({ id }) => id === own?.id)) stored?.writes.clear()
      }
    }
}

/** Loses processes permanently. The operators try to recover before and after they update `peers`. */
async function loseProcesses({ deployment, operators, histories }: Run): Promise<void> {
  const { world, hosts } = deployment
  const lost = world.random.shuffle(hosts).slice(0, world.random.whole(1, hosts.length - 2))
  const survivors = hosts.filter((host) => !lost.includes(host))
  world.record('fault: processes are lost', lost.map(({ id }) => id).join())
  forgetRemovedReplicas(hosts)
  for (const host of lost) host.retire()
  const kept = new Set(writesOn(survivors))
  for (const history of histories) history.keepOnly(kept, { isRollback: false })
  const recover = (): Promise<unknown> =>
    Promise.all(histories.map((history) => operators.act(history, 'recover')))
  await recover()
  await deployment.setHosts(survivors)
  await world.sleepTimeouts(world.random.exponential(3))
  await recover()
}

/** Copies the directories at different times, and later starts all copies, in any order. */
async function restoreDirectories(run: Run): Promise<void> {
  const { world, hosts } = run.deployment
  const copies = new Map<Host, ReturnType<Host['takeCopy']>>()
  const kept = new Set<number>()
  const copyAll = async (): Promise<void> => {
    for (const host of world.random.shuffle(hosts)) {
      await world.sleepTimeouts(world.random.exponential(2))
      copies.set(host, host.takeCopy())
      for (const write of writesOn([host])) kept.add(write)
    }
  }
  await Promise.all([copyAll(), operate(run, 4)])
  world.record('fault: all directories are restored', '')
  for (const host of hosts) host.retire()
  for (const history of run.histories) history.keepOnly(kept, { isRollback: true })
  const startAll = async (): Promise<void> => {
    for (const [host, copy] of world.random.shuffle([...copies])) {
      await world.sleepTimeouts(world.random.exponential(3))
      host.startFromCopy(copy)
    }
  }
  await Promise.all([startAll(), operate(run, 2)])
}

/** Only a lost process can make an operator necessary. */
async function converge(run: Run, { mayRecover }: { readonly mayRecover: boolean }): Promise<void> {
  const { deployment, operators, histories } = run
  const { world, hosts } = deployment
  let latest: string | null = null
  let checks = 0
  const isReached = async (): Promise<boolean> => {
    const problems = histories.flatMap(({ name }) =>
      hosts.flatMap((host) => findProblem(hosts, host, name) ?? []),
    )
    if (problems[0] !== latest) world.record('check: convergence', problems[0] ?? 'reached')
    latest = problems[0] ?? null
    if (latest !== null && mayRecover && ++checks % 100 === 0)
      for (const history of histories)
        for (const host of hosts)
          if (host.running?.status().leaderless.includes(history.name)) {
            const isEmpty = hosts.every((each) => !each.statusOf(history.name)?.lastIndex)
            await operators[isEmpty ? 'delete' : 'recover'](history, host)
          }
    return latest === null
  }
  await world.eventually('every stored replica serves', isReached, 2 * RECOVERY_TIMEOUTS)
}

function clusterOn({ replicas, stored }: Host, name: string): ClusterId | undefined {
  return (replicas.get(name)?.lineage() ?? stored.get(name)?.lineage)?.cluster
}

/** Every stored replica has the same log as a majority of its voters, and as all other members. */
function findStoredProblem(hosts: readonly Host[], host: Host, name: string): string | null {
  const own = host.statusOf(name)
  if (own === undefined) return `${name} does not run on ${host.id}`
  if (
    clusterOn(host, name) === undefined &&
    hosts.some((each) => clusterOn(each, name) !== undefined)
  )
    return null
  if (host.replicas.has(name) && own.leader === null) return `${name} has no leader on ${host.id}`
  const group = hosts.flatMap(
    (each) => (clusterOn(each, name) === clusterOn(host, name) && each.statusOf(name)) || [],
  )
  if (group.some(({ lastIndex }) => lastIndex !== own.appliedIndex))
    return `${name} is behind on ${host.id}`
  const { voters, peers } = own.membership
  if (!peers.some(({ id }) => id === own.id)) return `${own.id} is an orphan`
  const present = voters.filter((voter) => group.some(({ id }) => id === voter))
  return 2 * present.length > voters.length ? null : `${name} has no majority on ${host.id}`
}

function findProblem(hosts: readonly Host[], host: Host, name: string): string | null {
  const { id, running, stored, replicas } = host
  if (running === null) return `${id} is down`
  // Two groups of one name may need the same process, and then wait for an operator.
  const clusters = new Set(hosts.flatMap((each) => clusterOn(each, name) ?? []))
  const isBlocked = clusters.size > 1 && hosts.some((each) => each.nameConflicts.has(name))
  if (!isBlocked && running.status().rollback?.groups.includes(name))
    return `${id} still rebuilds ${name}`
  // With `fixedMembers` and varying lists, two groups can also block each other before either commits.
  const lists = new Set(
    hosts.flatMap((each) => each.statusOf(name)?.membership.voters.join() ?? []),
  )
  if (clusters.size === 0 && lists.size > 1) return null
  if (!stored.has(name) && !running.list().includes(name)) return null
  if (host.mayUnload) return findStoredProblem(hosts, host, name)
  const replica = replicas.get(name)
  if (replica === undefined) return `${name} does not run on ${id}`
  const cluster = replica.lineage()?.cluster
  const all = hosts.flatMap((each) => each.replicas.get(name) ?? [])
  // A second group of the same name that never had a leader waits for members of the other group,
  // or for an operator.
  if (cluster === undefined && all.some((each) => each.lineage() !== undefined)) return null
  const own = replica.node.status()
  const leader = all
    .map(({ node }) => node.status())
    .find((status) => status.role === 'leader' && status.id === own.leader)
  if (leader === undefined) return `${name} has no leader on ${id}`
  if (!leader.membership.peers.some((peer) => peer.id === own.id)) return `${own.id} is an orphan`
  return own.appliedIndex === leader.lastIndex ? null : `${name} is behind on ${id}`
}

async function checkName(
  { deployment: { world, hosts }, operators }: Run,
  history: NameHistory,
  { isIntact }: { readonly isIntact: boolean },
): Promise<void> {
  const { name } = history
  const states = new Map<ClusterId, readonly number[]>()
  for (const host of hosts) {
    const { id } = host
    using held = await host.call('hold', (running) => running.hold(name))
    const replica = held?.group
    const cluster = (replica?.lineage() ?? host.stored.get(name)?.lineage)?.cluster
    const writes = cluster === undefined ? null : replica && (await readPatiently(replica))
    if (replica === undefined || cluster === undefined || !writes) continue
    if (String(states.get(cluster) ?? writes) !== String(writes))
      world.violated('replicas agree', `${name} differs on ${id}`)
    states.set(cluster, writes)
    const forbidden = writes.find((write) => operators.forbiddenWrites.has(write))
    if (forbidden !== undefined)
      world.violated('a rejected call has no effect', `${name} has write ${forbidden}`)
    if (isIntact && !history.mayBeDeleted(cluster)) checkMembers(hosts, name, replica)
  }
  history.checkWrites(states)
}

/** The first read may time out while the other replicas load and elect a leader. */
async function readPatiently({ machine, node }: Replica): Promise<readonly number[] | null> {
  return (await machine.read(node)) ?? (await machine.read(node)) ?? (await machine.read(node))
}

function checkMembers(hosts: readonly Host[], name: string, { node, lineage }: Replica): void {
  for (const { id } of node.status().membership.peers)
    for (const host of hosts)
      if (host.deletedCluster(name, id) === lineage()?.cluster)
        host.world.violated('a member keeps its data', `${id} has deleted its replica of ${name}`)
}
