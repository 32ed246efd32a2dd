import type { SimulatedHost } from './host.ts'
import type { HostWorld } from './world.ts'

/**
 * Faults that need no operator, by name. Each one affects `host`, and resolves when it has ended,
 * after `ms`. They can overlap. `start` must ignore a host that is up or no longer deployed.
 */
export function transientFaults<Host extends SimulatedHost<unknown>>(
  { clock, random, network }: HostWorld,
  hosts: () => readonly Host[],
  start: (host: Host) => void,
): Readonly<Record<string, (host: Host, ms: number) => Promise<void>>> {
  const crash = async (host: Host, ms: number): Promise<void> => {
    host.crash()
    await clock.sleep(ms)
    start(host)
  }
  return {
    crash,
    async 'power loss'(_, ms) {
      await Promise.all(hosts().map((host) => crash(host, random.next() * ms)))
    },
    async 'crash during a write'(host, ms) {
      const { disk } = host
      const written = new Promise<void>((resolve) => {
        disk.beforeWrite = () => clock.sleep(1).finally(resolve)
        clock.after(ms / 2, resolve)
      })
      await written
      disk.beforeWrite = null
      if (host.disk === disk && host.isUp) await crash(host, ms / 2)
    },
    pause: (host, ms) => host.pause(ms),
    async 'slow disk'({ disk }, ms) {
      disk.beforeWrite = () => clock.sleep(random.next() * ms)
      await clock.sleep(ms)
      disk.beforeWrite = null
    },
    async partition({ address }, ms) {
      for (const other of hosts()) if (random.chance(0.8)) network.partition(address, other.address)
      await clock.sleep(ms)
      network.heal()
    },
    async 'slow links'({ address }, ms) {
      for (const other of hosts()) network.slowDown(address, other.address, ms / 10)
      await clock.sleep(ms)
      network.heal()
    },
    async 'DNS fails'({ address }, ms) {
      const isGlobal = random.chance(0.5)
      network.dns.fails = (_, from) => isGlobal || from === address
      await clock.sleep(ms)
      network.dns.endFaults()
    },
    async 'DNS is slow'(_, ms) {
      network.dns.delayMs = ms / 2
      await clock.sleep(ms)
      network.dns.endFaults()
    },
  }
}
