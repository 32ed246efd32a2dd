/**
 * Operator errors. The affected member must fail or wait safely, and the recovery procedure must
 * work.
 */
import { recoverMember } from '@coracle/cluster'
import { found, restore, runAlone } from './bootstraps.ts'
import { Deployment } from './deployment.ts'
import type { Host } from './host.ts'
import type { Operation } from './rollouts.ts'

export const MISTAKES: Readonly<Record<string, Operation>> = {
  /**
   * Starts clones of some or all members while the originals are running, with the same or
   * different options.
   */
  async 'copy directories'(deployment) {
    const { world, addresses } = deployment
    const originals = world.random.shuffle(deployment.hosts).slice(0, world.random.pick([1, 3]))
    const copies: Host[] = []
    for (const original of originals) {
      const copy = deployment.createHost()
      await original.close()
      await original.copyDiskTo(copy)
      await deployment.startAll([original])
      copies.push(copy)
    }
    const founders = copies.map(({ address }) => address)
    const isCutOff = copies.length === 1 && world.plan.loss === 0 && world.random.chance(0.5)
    if (isCutOff) {
      // Partition the clone from the original only. Both can still reach the other members.
      addresses.cut(founders[0] ?? '', originals[0]?.address ?? '')
      await deployment.whole()
    }
    for (const copy of copies) {
      copy.mayBeRefused = true
      deployment.start(copy, copies.length > 1 ? { founders } : deployment.options)
    }
    if (isCutOff) await world.pass(8)
    addresses.heal()
    await awaitRefusals(copies, deployment)
  },

  /** A clone replaces a stopped member, and then the original restarts. */
  async 'return after a copy'(deployment) {
    const original = deployment.world.random.pick(deployment.hosts)
    await original.close()
    deployment.drop(original)
    const [copy] = deployment.addHosts(1) as [Host]
    await original.copyDiskTo(copy)
    deployment.founders = []
    await deployment.startAll([copy])
    await deployment.call({ mustSucceed: false })
    original.mayBeRefused = true
    deployment.start(original)
    await awaitRefusals([original], deployment)
  },

  async 'add a member that ran alone'(deployment) {
    const host = deployment.createHost()
    await runAlone(host, deployment)
    host.mayBeRefused = true
    deployment.start(host)
    await awaitRefusals([host], deployment)
  },

  /** The initial members restart with empty disks after other members replaced them as voters. */
  async 'founders return empty'(deployment) {
    const { world, hosts } = deployment
    if (deployment.founders.length !== 3 || hosts.length !== 3) return false
    const founders = hosts.slice()
    const added = deployment.addHosts(3)
    await deployment.startAll(added)
    for (const host of founders) await host.close()
    await deployment.call({ mustSucceed: false })
    await world.pass(3 * world.random.next())
    for (const host of founders) host.wipe()
    await deployment.startAll(founders)
    await deployment.whole()
    await deployment.retire(added)
    return undefined
  },

  /**
   * Two of the initial members lose their data. At the same time, a stale DNS record for the
   * remaining member points to a wiped member or to an extra pod.
   */
  async 'lose a majority, with a stale name'(deployment) {
    const { world, addresses, hosts } = deployment
    if (deployment.founders.length !== 3 || hosts.length !== 3) return false
    const sorted = hosts.toSorted((a, b) => a.address.localeCompare(b.address))
    const [first, second, survivor] = sorted as [Host, Host, Host]
    await survivor.member?.node.read()
    for (const host of hosts) host.kill()
    for (const host of [first, second]) host.wipe()
    const further = deployment.createHost()
    addresses.staleNames.set(survivor.address, world.random.pick([further, second]).address)
    await deployment.launch([first, second, further])
    await world.pass(6)
    further.kill()
    addresses.heal()
    await recoverMember({ storage: survivor.openDisk() })
    deployment.start(survivor)
    return undefined
  },

  /**
   * The operator runs quorum-loss recovery on one member, although the cluster still has a quorum.
   */
  async 'recover by mistake'(deployment) {
    const { world } = deployment
    if (world.plan.loss > 0) return false
    const host = world.random.pick(deployment.hosts)
    await host.close()
    await deployment.call({ mustSucceed: false })
    await recoverMember({ storage: host.openDisk() })
    deployment.start(host)
    await world.pass(6)
    if (host.member !== null) world.violated('one cluster', 'a recovered member serves beside it')
    host.wipe()
    await deployment.startAll([host])
    return undefined
  },

  /**
   * Two clusters use the same secret. Each starts a member at an address that the other cluster
   * still lists as one of its own members.
   */
  async 'swap addresses with another cluster'(deployment) {
    const { world, addresses } = deployment
    const other = new Deployment(drawName(deployment), world, addresses)
    await found(other)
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
      for (const { address } of each.hosts) addresses.cut(address, host.address)
      each.start(host)
      await world.pass(3)
      addresses.heal()
      await each.whole()
    }
    await other.call({ mustSucceed: false })
    for (const host of other.hosts) other.drop(host)
  },

  /** A restored cluster runs alongside the original, which must reject the restored members. */
  async 'restore a backup'(deployment) {
    if (deployment.world.plan.loss > 0) return false
    const restored = await restore(deployment, drawName(deployment))
    await restored.whole()
    await restored.call({ mustSucceed: false })
    const stray = deployment.world.random.pick(restored.hosts)
    for (const host of restored.hosts) restored.drop(host)
    stray.mayBeRefused = true
    deployment.start(stray)
    await awaitRefusals([stray], deployment)
    return undefined
  },
}

async function awaitRefusals(hosts: readonly Host[], { world }: Deployment): Promise<void> {
  await world.eventually(`${hosts.map(({ address }) => address).join()} got a refusal`, () => {
    const serving = hosts.find(({ member }) => member !== null)
    if (serving !== undefined) world.violated('mistakes are refused', `${serving.address} serves`)
    return hosts.every(({ refusal }) => refusal !== null)
  })
}

function drawName({ addresses }: Deployment): string {
  return String.fromCharCode('a'.charCodeAt(0) + addresses.services.size)
}
