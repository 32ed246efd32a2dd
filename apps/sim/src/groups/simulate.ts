import { superviseRejected } from '../harness/supervisor.ts'
import { World } from '../operator/world.ts'
import type { Report } from '../report.ts'
import { awaitConvergence, withAwakeLimit } from './convergence.ts'
import { Deployment } from './deployment.ts'
import { operateConcurrently } from './emergencies.ts'
import { Group } from './group.ts'
import { drawUnloading, emptyDirectory, Host, RECOVERY_TIMEOUTS } from './host.ts'
import { injectOutage } from './outages.ts'
import { awaitRest } from './rest.ts'

/** The intervals of a host are fixed, so some timeouts must exceed the second after which a peer is lost. */
const ELECTION_MS = [500, 1_000, 1_500]
/** The number of groups in a run that tests the pacer, which then admits only one. */
const CROWD = 24
const NAMES = ['a', 'ab', 'ü/节点']
/** The mean interval between faults, in election timeouts. */
const FAULT_TIMEOUTS = 3
/** Within this time, each peer hears of a process's writes, and saves that knowledge. */
const WITNESS_MS = 2_000

/**
 * Runs group hosts on the shared storage. With odd seeds, one operator per group creates, moves, deletes and
 * restores it. With even seeds, operators interfere with each other (emergencies.ts).
 */
export function simulateGroups(options: {
  readonly seed: number
  readonly traceLines: number
}): Promise<Report> {
  const { seed, traceLines } = options
  const electionMs = ELECTION_MS[seed % ELECTION_MS.length] as number
  const world = new World(seed, traceLines, {}, { tickMs: 100, electionMs })
  const orderly = seed % 10 === 9 ? disturbCrowd : operate
  const scenario = seed % 2 === 1 ? orderly : operateConcurrently
  return world.run(scenario(world), { seed, plan: world.plan })
}

/** Lets outages hit more groups than the pacers admit. */
async function disturbCrowd(world: World): Promise<void> {
  const { random } = world
  const deployment = new Deployment(world, random.pick([3, 4]), {
    maxPacedGroups: 1,
    ...drawUnloading(world, 0.3, 500),
  })
  const { hosts, groups } = deployment
  for (let at = 0; at < CROWD; at++)
    await new Group(deployment, `${at}`, random.shuffle(hosts).slice(0, 3)).create()
  await awaitConvergence(deployment)
  // Each pacer admits one urgent task in addition, and an outage sends requests to two groups.
  await withAwakeLimit(deployment, 2 * hosts.length + 2, async () => {
    await injectOutage(deployment)
    await awaitConvergence(deployment)
  })
  await awaitRest(deployment)
  await Promise.all(Array.from(groups, (group) => group.use((invariants) => invariants.finish())))
}

async function operate(world: World): Promise<void> {
  const { random } = world
  const deployment = new Deployment(world, random.pick([3, 4]), {
    maxPacedGroups: random.pick([1, undefined]),
    ...drawUnloading(world, 0.5),
  })
  const { faults, groups, hosts } = deployment
  // To keep runs short, each has either many changes or many outages.
  const [changes, outages] = random.chance(0.5) ? [random.whole(1, 3), 1] : [0, 3]
  await faults.during(async () => {
    const growing = hosts.length === 3 && random.chance(0.7) && deployment.addHost()
    await Promise.all([growing, ...NAMES.map((name) => manageGroup(deployment, name, changes))])
  }, FAULT_TIMEOUTS)
  await awaitConvergence(deployment)
  for (let left = outages; left > 0; left--) {
    if (hosts[0]?.mayUnload) await world.clock.sleep(random.next() * 6_000)
    await (left === 1 ? drawLastFault(world) : injectOutage)(deployment)
    await awaitConvergence(deployment)
  }
  await awaitRest(deployment)
  await Promise.all(Array.from(groups, (group) => group.use((invariants) => invariants.finish())))
}

/** Some of these faults change the deployment permanently. */
function drawLastFault({ random }: World): (deployment: Deployment) => Promise<void> {
  if (random.chance(0.3)) return loseDirectory
  if (random.chance(0.3)) return restoreSingleDirectories
  if (random.chance(0.2)) return copyForStaging
  return random.chance(0.3) ? forgetAllowRollback : injectOutage
}

/** Creates a group and changes it. Each change happens under load, or while it is idle. */
async function manageGroup(
  deployment: Deployment,
  firstName: string,
  changes: number,
): Promise<void> {
  const { world } = deployment
  const { random } = world
  const create = async (name: string): Promise<Group> => {
    const created = new Group(deployment, name, random.shuffle(deployment.hosts).slice(0, 3))
    await created.create()
    await created.use((invariants) => invariants.write(random.pick(created.members)))
    return created
  }
  let group = await create(firstName)
  const change = async (): Promise<void> => {
    const from = random.pick(group.members)
    const spare = deployment.hosts.find((host) => !group.members.includes(host))
    const kind = random.pick([
      'move',
      'move back',
      'rebuild',
      'cancel',
      'restore',
      'delete',
      'reuse',
    ])
    if (kind === 'restore') await group.restore()
    else if (kind === 'delete' || kind === 'reuse') {
      await group.delete()
      group = await create(kind === 'reuse' ? group.name : `${group.name}+`)
    } else if (kind === 'rebuild' || spare === undefined) {
      await group.move(from, null)
      await group.move(null, from)
    } else if (kind === 'cancel') await group.cancelMove(spare)
    else {
      await group.move(from, spare)
      if (kind === 'move back') await group.move(spare, from)
    }
  }
  for (let left = changes; left > 0; left--) {
    const work = (): Promise<void> => world.sleepTimeouts(random.whole(0, 4)).then(change)
    await (random.chance(0.5) ? group.use((invariants) => invariants.underLoad(work)) : work())
  }
}

/** Restarts the processes one at a time with `allowRollback`, without waiting for the rebuilds. */
async function forgetAllowRollback({ world, hosts }: Deployment): Promise<void> {
  for (const host of world.random.shuffle(hosts)) {
    world.record('fault: allowRollback is still set', host.id)
    host.forgottenRollback = true
    host.crash()
    await world.sleepTimeouts(world.random.exponential(1))
    host.resume()
    // A rebuild begins a second after the start.
    await world.clock.sleep(1_000 + world.random.exponential(world.random.pick([30, 2_000])))
  }
}

/** Copies the directories at different times, and then restores one at a time, possibly the same one again. */
async function restoreSingleDirectories(deployment: Deployment): Promise<void> {
  const { world, hosts, groups } = deployment
  const { random } = world
  const copies = []
  for (const host of random.shuffle([...hosts, random.pick(hosts)])) {
    copies.push({ host, copy: host.takeCopy() })
    if (random.chance(0.5)) await host.restart()
    await random.pick([...groups]).use((invariants) => invariants.checkProgress())
    await world.clock.sleep(WITNESS_MS)
  }
  for (const [at, { host, copy }] of random.shuffle(copies).slice(0, 3).entries()) {
    world.record('fault: one directory is restored', host.id)
    host.retire()
    await world.sleepTimeouts(1 + random.exponential(2))
    host.startFromCopy(copy, `restore ${at}`)
    await world.eventually(
      `${host.id} is restored`,
      () => host.running !== null && host.running.status().rollback === undefined,
      RECOVERY_TIMEOUTS,
    )
    await awaitConvergence(deployment)
    if (random.chance(0.5)) host.forgottenRollback = false
    await host.restart()
  }
}

/**
 * Empties a directory, or replaces it with an old copy, and then replaces the process. Only a peer that
 * has seen the lost writes can detect this, so every peer first gets the time to see some of them.
 */
async function loseDirectory(deployment: Deployment): Promise<void> {
  const { world, faults } = deployment
  const groupsOn = (host: Host): Group[] =>
    [...deployment.groups].filter(({ members }) => members.includes(host))
  // A process that has never had a replica may lose its directory unnoticed.
  const lost = world.random.pick(deployment.hosts.filter((host) => groupsOn(host).length > 0))
  const groups = groupsOn(lost)
  const isCopy = world.random.chance(0.7)
  const directory = isCopy ? lost.copyDirectory() : emptyDirectory()
  await groups[0]?.use((invariants) => invariants.checkProgress([lost]))
  await world.clock.sleep(WITNESS_MS)
  await faults.during(async () => {
    world.record(`fault: a directory is ${isCopy ? 'rolled back' : 'lost'}`, lost.id)
    lost.crash()
    lost.directory = directory
    lost.isRolledBack = true
    await world.sleepTimeouts(world.random.exponential(2))
    lost.resume()
    await world.eventually(`${lost.id} has detected its rollback`, () => lost.hasDetectedRollback)
    await supervise(world, [lost], async () => {
      const replacement = await deployment.addHost()
      await Promise.all(groups.map((group) => group.move(lost, replacement)))
      await deployment.setHosts(deployment.hosts.filter((host) => host !== lost))
    })
  }, FAULT_TIMEOUTS)
}

/** Starts copies of all directories at new addresses, and then restarts the originals one at a time. */
async function copyForStaging({ world, hosts }: Deployment): Promise<void> {
  const peers = hosts.map(({ id }) => ({ id, address: `${id}:staging` }))
  const copies = hosts.map((host) => {
    const copy = new Host(world, host.id, {})
    copy.moveTo(`${host.id}:staging`)
    Object.assign(copy, { peers, directory: host.copyDirectory(), isRolledBack: true })
    copy.resume()
    return copy
  })
  world.record('fault: all directories are copied', '')
  await world.eventually('the copies were rejected', () =>
    copies.every((copy) => copy.hasDetectedRollback),
  )
  await supervise(world, copies, async () => {
    for (const host of hosts) {
      await host.whileClosed(() => world.sleepTimeouts(3))
      host.resume()
    }
  })
}

function supervise(world: World, hosts: readonly Host[], work: () => Promise<void>): Promise<void> {
  return superviseRejected(world, { hosts, start: (host) => host.startIfDown() }, work)
}
