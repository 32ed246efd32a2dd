/** Procedures and mistakes. Each starts from a converged cluster, and must lead to another. */
import type { KeyValue } from '@coracle/kv-state-machine'
import { superviseRejected } from '../harness/supervisor.ts'
import type { Deployment } from './deployment.ts'
import { Host } from './host.ts'
import type { Member } from './member.ts'
import { addMember, confirmDataIsGone, removeMember, restoreSnapshot } from './operator.ts'

interface Scenario {
  /** The cluster sizes to which the scenario applies. */
  readonly sizes: readonly number[]
  readonly run: (deployment: Deployment) => Promise<void>
}

/** A joining member exits if no peer responds, or only one that does not list it yet. */
const JOIN_FAILED = /cannot fetch cluster info|error validating peerURLs/
const RAN_BEFORE = /has already been (?:bootstrapped|removed)/
/** A member exits if at least half of its peers were restored from another snapshot. */
const OTHER_ORIGIN = /restore all members from the same file/
/** No run has this many writes. */
const MIN_RAISE = 100_000

export const SCENARIOS: Readonly<Record<string, Scenario>> = {
  'lost disk': { sizes: [3, 5], run: loseDisk },
  'copied disk': { sizes: [3, 5], run: copyDisk },
  'copied member': { sizes: [3, 5], run: copyMember },
  'scale up': { sizes: [1, 3], run: scaleUp },
  'new address': { sizes: [1, 3, 5], run: move },
  'mistyped address': { sizes: [1, 3, 5], run: mistypeAddress },
  rebuild: { sizes: [3, 5], run: rebuild },
  restore: { sizes: [1, 3, 5], run: restore },
}

export async function bootstrap(deployment: Deployment): Promise<void> {
  const hosts = deployment.addHosts(deployment.world.plan.size)
  // Most runs save time here, because rebuilds and restores also bootstrap under faults.
  if (deployment.world.random.chance(0.25))
    await deployment.underFaults(() => startEach(deployment, hosts))
  else for (const host of hosts) host.start(deployment.flags())
}

async function startEach(deployment: Deployment, hosts: readonly Host[]): Promise<void> {
  const { world } = deployment
  const gapMs = world.random.pick([20, 3_000])
  for (const host of world.random.shuffle(hosts)) {
    host.start(deployment.flags())
    await world.sleepUpTo(gapMs)
  }
}

/**
 * A member loses its disk, and restarts with `--initial-cluster-state=new`. Its vote could elect a
 * lagging member while those with the latest writes are down.
 */
async function loseDisk(deployment: Deployment): Promise<void> {
  const { world, hosts } = deployment
  const [victim, ...others] = world.random.shuffle(hosts) as [Host, ...Host[]]
  const lagging = others.splice(0, others.length / 2)
  for (const host of lagging) host.stop()
  await world.eventually('a write succeeds', () => deployment.write())
  for (const host of others) if (world.random.chance(0.8)) host.stop()
  victim.wipe()
  if (!world.plan.autoJoin) victim.expectedExit = RAN_BEFORE
  await deployment.underFaults(async () => {
    await startEach(deployment, [victim, ...lagging])
    await world.sleepUpTo(10_000)
    await startEach(deployment, others)
  })
  if (!world.plan.autoJoin) await replace(deployment, victim)
}

/** A machine is provisioned from another member's volume, and must not act as that member. */
async function copyDisk(deployment: Deployment): Promise<void> {
  const { world, hosts } = deployment
  const [source, victim] = world.random.shuffle(hosts) as [Host, Host]
  source.copyDiskTo(victim)
  victim.expectedExit = /belongs to member/
  await deployment.underFaults(() => startEach(deployment, [victim]))
  victim.wipe()
  if (world.plan.autoJoin) await deployment.underFaults(() => startEach(deployment, [victim]))
  else await replace(deployment, victim)
}

/** A copy of a member starts at another URL, and must stay out while its original is down. */
async function copyMember(deployment: Deployment): Promise<void> {
  const { world, hosts } = deployment
  const original = world.random.pick(hosts)
  const copy = new Host(world, original.name)
  copy.moveTo(`${original.address}-copy`)
  original.copyDiskTo(copy)
  copy.expectedExit = /this data is a copy/
  copy.start(deployment.flags('new', hosts.with(hosts.indexOf(original), copy)))
  await world.eventually('the copy is rejected', () => /is a copy/.test(copy.complaint))
  await superviseRejected(world, { hosts: [copy], start: (host) => host.resume() }, async () => {
    original.stop()
    await deployment.underFaults(async () => {
      await world.sleepUpTo(10_000)
      await startEach(deployment, [original])
    })
  })
  copy.stop()
}

async function replace(deployment: Deployment, host: Host): Promise<void> {
  await removeMember(deployment, host)
  await join(deployment, host, deployment.hosts)
}

async function join(deployment: Deployment, host: Host, members: readonly Host[]): Promise<void> {
  host.wipe()
  await addMember(deployment, host)
  host.expectedExit = JOIN_FAILED
  await deployment.underFaults(async () => host.start(deployment.flags('existing', members)))
}

/**
 * Two machines start with a longer list and `--initial-cluster-state=new`, while the old members may
 * be down. Without `--auto-join`, they must wait until the operator adds them.
 */
async function scaleUp(deployment: Deployment): Promise<void> {
  const { world, hosts } = deployment
  const old = [...hosts]
  const added = deployment.addHosts(2) as [Host, Host]
  const stopped = old.filter(() => world.random.chance(0.6))
  for (const host of stopped) host.stop()
  await deployment.underFaults(async () => {
    await startEach(deployment, added)
    await world.sleepUpTo(10_000)
    await startEach(deployment, stopped)
  })
  if (world.plan.autoJoin) return
  for (const host of added) host.stop()
  for (const host of added) {
    await deployment.converge(old)
    old.push(host)
    await join(deployment, host, old)
  }
}

async function move(deployment: Deployment): Promise<void> {
  const host = deployment.world.random.pick(deployment.hosts)
  host.moveTo(`${host.address}-moved`)
  await deployment.underFaults(() => startEach(deployment, [host]))
}

async function mistypeAddress(deployment: Deployment): Promise<void> {
  const { world, hosts } = deployment
  const host = world.random.pick(hosts)
  await deployment.underFaults(async () => {
    host.start({ ...deployment.flags(), 'initial-advertise-peer-urls': 'http://typo:2380' })
    await world.sleepUpTo(8_000)
    for (let starts = world.random.whole(1, 2); starts > 0; starts--) {
      host.start(deployment.flags())
      await world.sleepUpTo(1_000)
    }
  })
}

/** One machine after the other restarts with an empty directory and a new token. */
async function rebuild(deployment: Deployment): Promise<void> {
  const { world } = deployment
  const hosts = world.random.shuffle(deployment.hosts)
  // The others must not bootstrap while a machine is absent, even if the operator confirms that its data is gone.
  const absent = !world.plan.autoJoin && world.random.chance(0.3) ? hosts.at(-1) : undefined
  deployment.token += '+'
  deployment.expectNewCluster([])
  for (const host of hosts) host.expectedExit = OTHER_ORIGIN
  // Members that cannot find the old cluster at first must also wait once they do.
  if (world.random.chance(0.3)) {
    world.network.dns.fails = () => true
    world.spawn(world.sleepUpTo(5_000).then(() => world.network.dns.endFaults()))
  }
  await deployment.underFaults(async () => {
    for (const host of hosts) {
      host.wipe()
      host.expectedExit = null
      if (host !== absent) host.start(deployment.flags())
      await world.sleepUpTo(4_000)
    }
  })
  if (absent === undefined) return
  for (const host of hosts) confirmDataIsGone(host)
  await world.sleepUpTo(5_000)
  absent.start(deployment.flags())
}

/** All machines are restored from one snapshot, together or one after the other. */
async function restore(deployment: Deployment): Promise<void> {
  const { world, hosts } = deployment
  const source = world.random.pick(hosts)
  deployment.expectNewCluster(await deployment.invariants.checkProgress([source]))
  const { stateMachine } = source.running as Member
  const contents = { ...stateMachine.contents(), isUnraised: world.random.chance(0.7) }
  const snapshot = { contents, hasList: world.random.chance(0.5) }
  if (world.random.chance(0.5)) for (const host of hosts) host.stop()
  for (const host of hosts)
    host.expectedExit = new RegExp(`${OTHER_ORIGIN.source}|${RAN_BEFORE.source}`)
  await deployment.underFaults(async () => {
    for (const host of world.random.shuffle(hosts)) {
      await restoreSnapshot(deployment, host, snapshot)
      host.start(deployment.flags())
      await world.sleepUpTo(3_000)
    }
  })
  if (!contents.isUnraised) return
  await deployment.converge()
  // The raise discards the history, so a write before it would have a revision in between.
  const raised = (source.running as Member).stateMachine
  const { compactRevision } = raised
  const result = raised.range({ key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) })
  const isEarly = ({ modRevision }: KeyValue): boolean =>
    modRevision > contents.revision && modRevision < contents.revision + MIN_RAISE
  if (
    compactRevision < contents.revision + MIN_RAISE ||
    result.type !== 'range' ||
    result.kvs.some(isEarly)
  )
    world.violated(
      'unique revisions',
      'the restored cluster has served before its revision was raised',
    )
}
