import type { SimulatedHost } from './host.ts'
import type { HostWorld } from './world.ts'

/**
 * Restarts rejected hosts whenever they are down, as systemd or Kubernetes would, until `work` completes.
 * The work should stop the peers that caused the rejections. The hosts are stopped afterwards.
 */
export async function superviseRejected<Host extends SimulatedHost<unknown>>(
  world: HostWorld,
  { hosts, start }: { readonly hosts: readonly Host[]; readonly start: (host: Host) => void },
  work: () => Promise<void>,
): Promise<void> {
  const progress = { isOver: false }
  const supervise = async (host: Host): Promise<void> => {
    while (!progress.isOver) {
      if (!host.isUp) start(host)
      await world.sleepTimeouts(0.2 + world.random.next())
      if (host.running !== null)
        world.violated(
          'a rejection is permanent',
          `${host.address} has started after its rejection`,
        )
    }
    host.crash()
  }
  await Promise.all([...hosts.map(supervise), work().then(() => (progress.isOver = true))])
}
