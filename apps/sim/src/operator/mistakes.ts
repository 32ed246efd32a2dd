/**
 * Scenarios in which the operator makes a mistake. The misconfigured member must exit or wait
 * without harming the cluster, and the recovery procedure must work.
 */
import { superviseRejected } from '../harness/supervisor.ts'
import { bootstrap, restore, runStandalone } from './bootstraps.ts'
import { Deployment } from './deployment.ts'
import type { Host } from './host.ts'
import type { Operation } from './rollouts.ts'
import { ELECTION_MS } from './world.ts'

export const MISTAKES: Readonly<Record<string, Operation>> = {
  /**
   * Copies the data directories of one or more members to new hosts, and starts the copies while
   * the originals are running. The copies must be rejected.
   */
  async 'copy directories'(deployment) {
    const { world } = deployment
    const originals = world.random.shuffle(deployment.hosts).slice(0, world.random.pick([1, 3]))
    const copies: Host[] = []
    for (const original of originals) {
      const copy = deployment.createHost()
      await original.close()
      original.copyDiskTo(copy)
      await deployment.startAll([original])
      copies.push(copy)
    }
    const founders = copies.map(({ address }) => address)
    const isPartitioned = copies.length === 1 && world.plan.loss === 0 && world.random.chance(0.5)
    if (isPartitioned) {
      // Block traffic between the clone and the original member. Both can still reach the rest of
      // the cluster.
      world.network.partition(founders[0] ?? '', originals[0]?.address ?? '')
      await deployment.waitUntilHealthy()
    }
    for (const copy of copies) {
      copy.mayBeRejected = true
      deployment.start(copy, copies.length > 1 ? { founders } : deployment.options)
    }
    if (isPartitioned) await world.sleepTimeouts(8)
    world.network.heal()
    await awaitRejections(copies, deployment)
  },

  /**
   * A member is stopped and replaced by a host with a copy of its disk. When the original host
   * restarts, it must be rejected.
   */
  async 'restart a member after its clone replaced it'(deployment) {
    const original = deployment.world.random.pick(deployment.hosts)
    await original.close()
    deployment.drop(original)
    const [copy] = deployment.addHosts(1) as [Host]
    original.copyDiskTo(copy)
    deployment.founders = []
    await deployment.startAll([copy])
    await deployment.call({ mustSucceed: false })
    original.mayBeRejected = true
    deployment.start(original)
    await awaitRejections([original], deployment)
  },

  /**
   * A member restarts with an old copy of its disk. Once it has been rejected, it must stay out until the
   * operator empties its directory. It then replaces its former ID.
   */
  async 'restart a member with an old disk'(deployment) {
    const { world, hosts } = deployment
    // Only the current leader can detect the old copy, so the leader must not change in the
    // meantime.
    if (world.plan.loss > 0 || hosts.length !== 3) return false
    const host = world.random.pick(hosts)
    const oldCopy = deployment.createHost()
    host.copyDiskTo(oldCopy)
    await deployment.checkProgress()
    if (host.member?.node.status().role !== 'follower') return false
    oldCopy.copyDiskTo(host)
    host.mayBeRejected = true
    deployment.start(host)
    await world.eventually(
      `${host.address} has started or exited`,
      () => !host.isUp || !!host.member,
    )
    if (!host.isUp) {
      deployment.drop(host)
      await awaitRejections([host], deployment)
      deployment.hosts.push(host)
      host.wipe()
      await deployment.startAll([host])
    }
    host.mayBeRejected = false
    return undefined
  },

  async 'add a member with standalone data'(deployment) {
    const host = deployment.createHost()
    await runStandalone(host, deployment)
    host.mayBeRejected = true
    deployment.start(host)
    await awaitRejections([host], deployment)
  },

  /**
   * Three new members take over as voters. The original members then restart with empty disks, and
   * must rejoin the cluster instead of bootstrapping a new one.
   */
  async 'initial members restart with empty disks'(deployment) {
    const { world, hosts } = deployment
    if (deployment.founders.length !== 3 || hosts.length !== 3) return false
    const founders = hosts.slice()
    const added = deployment.addHosts(3)
    await deployment.startAll(added)
    for (const host of founders) await host.close()
    await deployment.call({ mustSucceed: false })
    await world.sleepTimeouts(3 * world.random.next())
    for (const host of founders) host.wipe()
    await deployment.startAll(founders)
    await deployment.waitUntilHealthy()
    await deployment.retire(added)
    return undefined
  },

  /**
   * Two of the three members lose their data, and a stale DNS record for the third member points to
   * a host with no data. The two wiped members must not bootstrap a new cluster.
   */
  async 'lose a majority with a stale DNS record'(deployment) {
    const { world, hosts } = deployment
    if (deployment.founders.length !== 3 || hosts.length !== 3) return false
    const sorted = hosts.toSorted((a, b) => a.address.localeCompare(b.address))
    const [first, second, survivor] = sorted as [Host, Host, Host]
    await survivor.member?.node.read()
    for (const host of hosts) host.crash()
    for (const host of [first, second]) host.wipe()
    const further = deployment.createHost()
    const { records } = world.network.dns
    const stale = world.random.pick([further, second]).address
    records.set(survivor.address, () => [stale])
    await deployment.launch([first, second, further])
    await world.sleepTimeouts(6)
    further.crash()
    records.delete(survivor.address)
    await survivor.recover()
    deployment.start(survivor)
    return undefined
  },

  /**
   * A write is stored on two of three members. One of them stops, and the other restarts with an
   * empty disk. It must not help to elect the third member, which lacks the write.
   */
  async 'wipe a voter while its peers are down'(deployment) {
    const { world, hosts, invariants } = deployment
    if (hosts.length !== 3) return false
    const [lagging, wiped, survivor] = world.random.shuffle(hosts) as [Host, Host, Host]
    lagging.crash()
    await deployment.checkProgress([wiped])
    survivor.crash()
    wiped.wipe()
    await deployment.launch([wiped, lagging])
    await world.sleepTimeouts(8)
    await invariants.read(lagging)
    deployment.start(survivor)
    await deployment.checkProgress()
    return undefined
  },

  /**
   * A DNS name lists members of two clusters, so a new initial member cannot choose one. It must not
   * bootstrap a third cluster when the lookup fails.
   */
  async 'DNS fails while two clusters conflict'(deployment) {
    const { world } = deployment
    // If a request to one of the clusters is lost, the member joins the other.
    if (world.plan.loss > 0) return false
    const { dns } = world.network
    const other = new Deployment(nextName(deployment), world)
    await bootstrap(other)
    const listed = [deployment, other].map(({ hosts }) => world.random.pick(hosts).address)
    dns.records.set('both', () => listed)
    const [host] = deployment.addHosts(1) as [Host]
    host.start({ founders: [host.address], join: 'both' })
    await world.sleepTimeouts(3)
    dns.fails = (name) => name === 'both'
    await world.sleepTimeouts(world.random.pick([3, 10]))
    dns.endFaults()
    await world.sleepTimeouts(3)
    dns.records.delete('both')
    deployment.drop(host)
    for (const each of other.hosts) other.drop(each)
    return undefined
  },

  /**
   * The operator runs disaster recovery on one member by mistake, while the rest of the cluster is
   * healthy. The member must keep waiting while the others pause or restart, even if it restarts too.
   */
  async 'recover by mistake'(deployment) {
    const { world, invariants } = deployment
    if (world.plan.loss > 0) return false
    const [host, ...others] = world.random.shuffle(deployment.hosts) as [Host, ...Host[]]
    await host.close()
    await deployment.checkProgress(others)
    await host.recover()
    deployment.start(host)
    await world.sleepTimeouts(6)
    const isPause = world.random.chance(0.5)
    for (const other of others)
      if (isPause) world.spawn(other.pause(8 * ELECTION_MS))
      else other.crash()
    if (world.random.chance(0.5)) {
      host.crash()
      deployment.start(host)
    }
    await world.sleepTimeouts(7.5)
    await invariants.read(host)
    if (!isPause) await deployment.startAll(others)
    await deployment.checkProgress(others)
    if (host.member !== null)
      world.violated('one cluster', 'a recovered member is serving alongside the original cluster')
    host.wipe()
    await deployment.startAll([host])
    return undefined
  },

  /**
   * The operator recovers the member with the longest log, a former leader whose last entries were
   * never committed. It must wait when it sees a shorter log that ends in a later term.
   */
  async 'recover the longest log'(deployment) {
    const { world, hosts, invariants } = deployment
    const longest = hosts.find(({ member }) => member?.node.status().role === 'leader')
    if (world.plan.loss > 0 || hosts.length !== 3 || longest === undefined) return false
    const others = hosts.filter((host) => host !== longest)
    const [newer, absent] = others as [Host, Host]
    for (const host of others) host.crash()
    await Promise.all(Array.from({ length: 10 }, () => invariants.write(longest)))
    longest.crash()
    await deployment.startAll(others)
    await deployment.checkProgress([newer])
    for (const host of others) host.crash()
    await longest.recover()
    await deployment.launch([newer, longest])
    await world.sleepTimeouts(10)
    await invariants.read(longest)
    longest.wipe()
    await deployment.startAll([absent, longest])
    return undefined
  },

  /**
   * An initial member reports an empty disk over a slow link, and the operator then attaches its real
   * volume. The new process calls the first member, which must not bootstrap when the report arrives.
   */
  async 'attach a volume during bootstrap'(deployment) {
    const { world } = deployment
    if (world.plan.loss > 0) return false
    const other = new Deployment(nextName(deployment), world)
    const late = other.addHosts(3).at(-1) as Host
    other.founders = other.hosts.map(({ address }) => address)
    const volume = other.createHost(late.address)
    await runStandalone(volume, other)
    // Bootstrap needs two rounds, so it takes at least four election timeouts.
    world.network.onResponse = (address) => (address === late.address ? 2 * ELECTION_MS : 0)
    for (const host of other.hosts) other.start(host)
    await world.sleepTimeouts(2 + world.random.next())
    world.network.onResponse = () => 0
    volume.copyDiskTo(late)
    other.start(late)
    await other.waitUntilHealthy()
    for (const host of other.hosts) other.drop(host)
    return undefined
  },

  /**
   * Swaps the addresses of two hosts in different clusters that share a secret. Each host must join
   * the correct cluster despite receiving traffic for the other cluster.
   */
  async 'swap addresses with another cluster'(deployment) {
    const { world } = deployment
    const other = new Deployment(nextName(deployment), world)
    await bootstrap(other)
    const pair = world.random.shuffle([deployment, other])
    const vacated: string[] = []
    for (const each of pair) {
      const host = world.random.pick(each.hosts)
      await host.close()
      each.drop(host)
      each.founders = []
      vacated.unshift(host.address)
    }
    for (const [at, each] of pair.entries()) {
      const host = each.createHost(vacated[at])
      each.hosts.push(host)
      // Temporarily make the host reachable only from the other cluster.
      for (const { address } of each.hosts) world.network.partition(address, host.address)
      each.start(host)
      // Outlast the first round of requests, which time out.
      await world.sleepTimeouts(10)
      world.network.heal()
      await each.waitUntilHealthy()
    }
    await other.call({ mustSucceed: false })
    for (const host of other.hosts) other.drop(host)
  },

  /**
   * Restores a backup as a second cluster. A member of that cluster then tries to join the original
   * cluster and must be rejected.
   */
  async 'restore a backup'(deployment) {
    if (deployment.world.plan.loss > 0) return false
    const restored = await restore(deployment, nextName(deployment))
    await restored.waitUntilHealthy()
    await restored.call({ mustSucceed: false })
    const stray = deployment.world.random.pick(restored.hosts)
    for (const host of restored.hosts) restored.drop(host)
    stray.mayBeRejected = true
    deployment.start(stray)
    await awaitRejections([stray], deployment)
    return undefined
  },
}

/** Waits until the hosts have exited, and then keeps restarting them while each member restarts. */
async function awaitRejections(hosts: readonly Host[], deployment: Deployment): Promise<void> {
  const { world } = deployment
  await world.eventually(
    `${hosts.map(({ address }) => address).join()} exited with an error`,
    () => {
      const serving = hosts.find(({ member }) => member !== null)
      if (serving !== undefined) world.violated('mistakes are refused', `${serving.address} serves`)
      return hosts.every(({ errorCode }) => errorCode !== null)
    },
  )
  await superviseRejected(world, { hosts, start: (host) => host.restart() }, async () => {
    for (const host of world.random.shuffle(deployment.hosts)) {
      host.crash()
      await world.sleepTimeouts(6)
      await deployment.startAll([host])
    }
  })
}

function nextName({ world }: Deployment): string {
  return String.fromCharCode('a'.charCodeAt(0) + world.network.dns.records.size)
}
