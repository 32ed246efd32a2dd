/** Waits for the states that groups must reach by themselves. Nothing here sends a request. */
import type { Deployment } from './deployment.ts'
import type { Group } from './group.ts'
import { type Host, RECOVERY_TIMEOUTS } from './host.ts'

const NOT_PREFERRED = 'is not led by its preferred process'

/** Returns what is still wrong, or null. */
type Check = () => string | null

/** Every group has paused under its preferred leader, and no process keeps any other data. */
export function awaitConvergence(deployment: Deployment): Promise<void> {
  const { groups, hosts } = deployment
  return awaitAll(deployment, [
    ...[...groups].map((group) => () => checkSettled(group, group.members)),
    ...hosts.map((host) => () => checkData(host, [...groups])),
  ])
}

/**
 * Every group has a leader if a majority of its replicas are available, and none otherwise. The
 * available replicas then pause.
 */
export function awaitFailover(
  deployment: Deployment,
  isAvailable: (host: Host, group: Group) => boolean,
): Promise<void> {
  const checks = [...deployment.groups].map((group): Check => () => {
    const { name, members } = group
    const available = members.filter((host) => isAvailable(host, group))
    const hasQuorum = 2 * available.length > members.length
    const stale = members
      .filter((host) => !hasQuorum || !available.includes(host))
      .find(({ replicas }) => replicas.get(name)?.node.status().role === 'leader')
    if (stale !== undefined) return `${stale.id} leads ${name} without a quorum`
    if (!hasQuorum) return checkAwake(group, available)
    return checkSettled(group, available)
  })
  return awaitAll(deployment, checks)
}

/** Every running replica has paused, unless its group is transferring a snapshot. */
export function awaitPause(deployment: Deployment): Promise<void> {
  const isTransferring = ({ name, members }: Group): boolean =>
    members.some(({ replicas }) =>
      replicas
        .get(name)
        ?.node.status()
        .peers.some(({ state }) => state === 'snapshot'),
    )
  const checks = [...deployment.groups].map(
    (group) => () => (isTransferring(group) ? null : checkAwake(group, group.members)),
  )
  return awaitAll(deployment, checks)
}

/** Checks that no process has more than `limit` groups awake while `work` runs. */
export async function withAwakeLimit(
  deployment: Deployment,
  limit: number,
  work: () => Promise<void>,
): Promise<void> {
  const { world } = deployment
  let isDone = false
  const check = (): void => {
    if (isDone) return
    for (const { id, replicas } of deployment.hosts) {
      const awake = [...replicas].filter(([, { node }]) => !node.status().isPaused)
      if (awake.length > limit)
        world.violated(
          'groups wake at a limited rate',
          `${id}: ${awake.map(([name]) => name).join()}`,
        )
    }
    world.clock.after(world.timing.tickMs, check)
  }
  check()
  await work()
  isDone = true
}

async function awaitAll({ world }: Deployment, checks: readonly Check[]): Promise<void> {
  let latest: string | null = null
  const startMs = world.clock.now
  const isReached = (): boolean => {
    // With constant loss, the backoff of the transfers to a preferred leader can exceed the time limit.
    if (world.clock.now - startMs > 10_000 && latest?.endsWith(NOT_PREFERRED))
      world.network.conditions = { ...world.network.conditions, loss: 0 }
    const problem = checks.reduce<string | null>((found, check) => found ?? check(), null)
    if (problem !== latest) world.record('check: convergence', problem ?? 'reached')
    latest = problem
    return problem === null
  }
  await world.eventually('the groups have converged without requests', isReached, RECOVERY_TIMEOUTS)
}

function checkSettled(group: Group, hosts: readonly Host[]): string | null {
  // Without a loaded leader, the group need not have any, and no transfer takes place.
  if (hosts.some(({ mayUnload }) => mayUnload))
    return checkStored(group, hosts) ?? checkAwake(group, hosts)
  return checkLeader(group, hosts) ?? checkPaused(group, hosts)
}

/** The replicas have applied the same log, whether or not they are loaded. */
function checkStored({ name, members }: Group, hosts: readonly Host[]): string | null {
  const lastIndex = Math.max(...hosts.map((host) => host.statusOf(name)?.lastIndex ?? 0))
  for (const host of hosts) {
    const status = host.statusOf(name)
    if (status?.appliedIndex !== lastIndex) return `${name} is behind on ${host.id}`
    if (status.membership.peers.length !== members.length)
      return `${name} has other members on ${host.id}`
    const isLed = hosts.some((other) => other.statusOf(name)?.id === status.leader)
    if (host.replicas.has(name) && !isLed) return `${name} has no leader on ${host.id}`
  }
  return null
}

function checkLeader({ name }: Group, hosts: readonly Host[]): string | null {
  const statuses = hosts.map(({ replicas }) => replicas.get(name)?.node.status())
  const leader = statuses.find((status) => status?.role === 'leader')
  if (leader === undefined) return `${name} has no leader`
  const behind = statuses.findIndex(
    (status) => status?.leader !== leader.id || status.appliedIndex !== leader.lastIndex,
  )
  return behind < 0 ? null : `${name} is behind on ${hosts[behind]?.id}`
}

function checkAwake({ name }: Group, hosts: readonly Host[]): string | null {
  const awake = hosts.find(({ replicas }) => {
    const status = replicas.get(name)?.node.status()
    return status !== undefined && !status.isPaused
  })
  return awake === undefined ? null : `${name} is not paused on ${awake.id}`
}

function checkPaused({ name, members }: Group, hosts: readonly Host[]): string | null {
  const replicas = hosts.flatMap((host) => host.replicas.get(name) ?? [])
  const highest = Math.max(...replicas.map(({ priority }) => priority))
  for (const { node, priority } of replicas) {
    const { id, role, isPaused, membership } = node.status()
    if (membership.peers.length !== members.length) return `${name} has other members on ${id}`
    if (role === 'leader' && priority < highest) return `${name} ${NOT_PREFERRED}`
    if (!isPaused) return `${name} is not paused on ${id}`
  }
  return null
}

function checkData(host: Host, groups: readonly Group[]): string | null {
  const { id, running, directory } = host
  if (running === null) return `${id} is down`
  const names = groups.flatMap(({ name, members }) => (members.includes(host) ? name : []))
  const extra = [...running.list(), ...directory.databases.keys()].find(
    (name) => !names.includes(name),
  )
  if (extra !== undefined) return `${id} still has ${extra}`
  if (host.storedGroups > names.length) return `${id} still has records of a deleted replica`
  if (host.groupsWithFiles > names.length) return `${id} still has files of a deleted replica`
  const { paused, unloaded, failed, degraded, peers } = running.status()
  const isHealthy = failed.length + degraded === 0 && peers.every(({ state }) => state === 'up')
  return paused + unloaded === names.length && isHealthy ? null : `the status of ${id} is outdated`
}
