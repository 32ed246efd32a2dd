import type { Deployment } from './deployment.ts'
import type { Host } from './host.ts'
import { ELECTION_MS, type FaultName } from './plan.ts'

/** A fault that lasts until `Deployment.endFaults`. */
export interface LastingFault {
  /** Whether the member drops out of every quorum, stays in it but serves badly, or loses one link. */
  readonly effect: 'failed' | 'degraded' | 'link'
  inject(deployment: Deployment, host: Host): void
}

export const FAULTS: Readonly<Record<FaultName, LastingFault>> = {
  down: { effect: 'failed', inject: (_, host) => host.crash() },
  partitioned: { effect: 'failed', inject: (at, host) => at.cut(host, 'incoming', 'outgoing') },
  'receives nothing': { effect: 'failed', inject: (at, host) => at.cut(host, 'incoming') },
  'sends nothing': { effect: 'failed', inject: (at, host) => at.cut(host, 'outgoing') },
  'hung disk': {
    effect: 'failed',
    inject({ faultsEnded }, { disk }) {
      disk.beforeWrite = () => faultsEnded
    },
  },
  'slow disk': slowDisk(0.3),
  'stalling disk': slowDisk(1.3),
  'slow state machine': {
    effect: 'degraded',
    inject({ world }, host) {
      host.beforeApply = (count) => world.sleepTimeouts(count / 5)
    },
  },
  'hung state machine': {
    effect: 'degraded',
    inject({ faultsEnded }, host) {
      host.beforeApply = () => faultsEnded
    },
  },
  'long snapshots': {
    effect: 'degraded',
    inject({ world }, host) {
      host.beforeSnapshot = () => world.sleepTimeouts(30)
    },
  },
  pauses: repeated((host) => host.pause(1.5 * ELECTION_MS)),
  'crash loop': repeated(async (host) => {
    host.crash()
    await host.world.sleepTimeouts(1)
    host.start()
  }),
  'broken link': {
    effect: 'link',
    inject({ world, hosts }, host) {
      const other = world.random.pick(hosts.filter((each) => each !== host))
      world.network.partition(host.address, other.address)
    },
  },
}

function slowDisk(timeouts: number): LastingFault {
  return {
    effect: 'degraded',
    inject({ world }, { disk }) {
      disk.beforeWrite = () => world.sleepTimeouts(timeouts)
    },
  }
}

/** Disturbs the member once in about five election timeouts. */
function repeated(disturb: (host: Host) => Promise<void>): LastingFault {
  const repeat = async (deployment: Deployment, host: Host): Promise<void> => {
    while (deployment.hasFaults) {
      await disturb(host)
      await deployment.world.sleepTimeouts(4)
    }
  }
  return { effect: 'degraded', inject: (at, host) => at.world.spawn(repeat(at, host)) }
}
