/**
 * Faults that hit paused groups. Most of them last until the groups have reacted, because the end of a
 * fault would wake a group that has missed its start.
 */
import type { NodeStatus } from '@coracle/raft-core'
import { awaitFailover, awaitPause } from './convergence.ts'
import type { Deployment } from './deployment.ts'
import { Group } from './group.ts'
import { type Host, RECOVERY_TIMEOUTS } from './host.ts'
import { areReady } from './rest.ts'

interface Target {
  readonly deployment: Deployment
  readonly group: Group
  /** Usually the group's leader. */
  readonly host: Host
}

/** Too short for a process to count as lost. */
const BRIEF_MS = 400
/** A replica without a leader asks the other processes about its group within this time. */
const INQUIRY_MS = 5_000

const OUTAGES: Readonly<Record<string, (target: Target) => Promise<void>>> = {
  'a process is down': (target) => {
    target.host.crash()
    return continueWithout(target)
  },
  'a process is closed': async (target) => {
    await target.host.whileClosed(() => continueWithout(target))
    await checkReadiness(target)
  },
  'no replica starts after a restart': async (target) => {
    const { deployment, host } = target
    for (const { name } of deployment.groups) host.failing.add(name)
    await host.restart()
    await awaitReplacement(target)
  },
  'a disk hangs': async ({ deployment, group, host }) => {
    let release = (): void => {}
    const released = new Promise<void>((resolve) => (release = resolve))
    host.disk.beforeWrite = () => released
    const others = group.members.filter((other) => other !== host)
    await group.use((invariants) => invariants.checkProgress(others))
    await awaitPause(deployment)
    host.disk.beforeWrite = null
    release()
  },
  'the processes restart one at a time': async ({ deployment }) => {
    const { world, hosts } = deployment
    for (const host of world.random.shuffle(hosts)) {
      await host.restart()
      await world.sleepTimeouts(world.random.exponential(2))
    }
  },
  'a process is isolated': (target) => {
    isolate(target)
    return continueWithout(target)
  },
  'a process cannot send': (target) => {
    const { world, hosts } = target.deployment
    for (const { address } of hosts) world.network.cut(target.host.address, address)
    return continueWithout(target)
  },
  'a process cannot receive': (target) => {
    cutIncoming(target)
    return continueWithout(target)
  },
  'a process cannot send on its bulk connections': async ({ deployment, group, host }) => {
    const { world, hosts } = deployment
    for (const { address } of hosts) world.network.cutLane(host.address, address, 'bulk')
    const others = group.members.filter((other) => other !== host)
    await group.use((invariants) => invariants.checkProgress(others))
  },
  'the acknowledgements of a full window are lost': (target) => {
    const { deployment, group, host } = target
    const { world } = deployment
    cutIncoming(target)
    return group.use(async (invariants) => {
      for (let left = 5; left > 0; left--) world.spawn(invariants.write(host))
      await world.clock.sleep(BRIEF_MS)
      world.network.heal()
      await invariants.checkProgress([host])
    })
  },
  'a request meets a brief partition': (target) => {
    const { deployment, group, host } = target
    isolate(target)
    return group.use((invariants) => {
      deployment.world.spawn(invariants.write(host))
      return deployment.world.clock.sleep(BRIEF_MS)
    })
  },
  'a replica fails during a brief partition': async (target) => {
    const { deployment, group, host } = target
    const { random, network, clock } = deployment.world
    // After a read, only the `wake` record has told the followers to expect heartbeats.
    if (host.mayUnload || random.chance(0.4)) await group.use((invariants) => invariants.read(host))
    isolate(target)
    host.failing.add(group.name)
    await host.replicas.get(group.name)?.node.close()
    await clock.sleep(BRIEF_MS)
    network.heal()
    await awaitReplacement(target)
  },
  'a replica fails after a quick restart': (target) => {
    const { group, host } = target
    host.failing.add(group.name)
    host.crash()
    host.resume()
    return awaitReplacement(target)
  },
}

export async function injectOutage(deployment: Deployment): Promise<void> {
  const { world, groups } = deployment
  const { random } = world
  const group = random.pick([...groups])
  const leaders = group.members.filter(
    ({ replicas }) => replicas.get(group.name)?.node.status().role === 'leader',
  )
  const host = random.pick(leaders.length > 0 && random.chance(0.8) ? leaders : group.members)
  const [name, outage] = random.pick(Object.entries(OUTAGES))
  world.record(`fault: ${name}`, `${group.name} on ${host.id}`)
  await outage({ deployment, group, host })
  world.record('fault: the outage ends', host.id)
  world.network.heal()
  host.failing.clear()
  host.resume()
}

/** Starts a process again. It must have caught up once the status lets a rolling restart continue. */
async function checkReadiness({ deployment, group, host }: Target): Promise<void> {
  const { world, hosts, groups } = deployment
  const { name, members } = group
  const statusOn = ({ replicas, stored }: Host): NodeStatus | undefined =>
    replicas.get(name)?.node.status() ?? stored.get(name)?.finalStatus
  const committed = Math.max(...members.map((member) => statusOn(member)?.commitIndex ?? 0))
  host.resume()
  await world.eventually('the hosts are ready', () => areReady(hosts), RECOVERY_TIMEOUTS)
  const { lastIndex = 0 } = statusOn(host) ?? {}
  if (groups.has(group) && members.includes(host) && lastIndex < committed)
    world.violated('the status shows a replica that is behind', `${name} on ${host.id}`)
}

function isolate({ deployment: { world, hosts }, host }: Target): void {
  for (const { address } of hosts) world.network.partition(host.address, address)
}

function cutIncoming({ deployment: { world, hosts }, host }: Target): void {
  for (const { address } of hosts) world.network.cut(address, host.address)
}

function awaitReplacement({ deployment }: Target): Promise<void> {
  return awaitFailover(deployment, ({ failing }, { name }) => !failing.has(name))
}

/** Makes a change that the process misses, and must learn of when it returns. */
async function continueWithout({ deployment, group, host }: Target): Promise<void> {
  const { random, clock } = deployment.world
  const isAvailable = (other: Host): boolean => other !== host
  const others = random.shuffle(deployment.hosts.filter(isAvailable))
  const spare = others.find((other) => !group.members.includes(other))
  const create = (name: string): Promise<void> =>
    new Group(deployment, name, [host, ...others.slice(0, 2)]).create(others.slice(0, 2))
  await awaitFailover(deployment, isAvailable)
  const change = random.pick(['write', 'move', 'create', 'delete', 'reuse'])
  if (change === 'create') await create(`${group.name}-${deployment.created}`)
  else if (change === 'delete' || change === 'reuse') {
    await group.delete(others)
    if (change === 'reuse' || deployment.groups.size === 0) await create(group.name)
    else if (host.isUp) await clock.sleep(INQUIRY_MS)
  } else if (change === 'move' && spare !== undefined) await group.move(host, spare, others)
  else await group.use((invariants) => invariants.checkProgress(group.members.filter(isAvailable)))
  await awaitFailover(deployment, isAvailable)
}
