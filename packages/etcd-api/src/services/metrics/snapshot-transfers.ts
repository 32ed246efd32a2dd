/** Metrics of snapshot transfers between members, with etcd's names. */
import type { NodeId } from '@coracle/raft-core'
import type { Registry } from 'prom-client'
import { counters, type Description, gauges, type Sample } from './collect.ts'
import { histogram, LONG_SECONDS } from './histograms.ts'

export interface SnapshotTransfers {
  /** Runs a snapshot transfer, and records its duration and outcome in the peer's metrics. */
  run(peer: NodeId, transfer: () => Promise<void>): Promise<void>
}

interface Transfers {
  inFlight: number
  succeeded: number
  failed: number
}

/**
 * Registers the snapshot transfer metrics. A peer appears only after its first transfer. `now`
 * returns the current time in milliseconds.
 */
export function snapshotTransfers(
  registry: Registry,
  direction: 'send' | 'receive',
  now: () => number,
): SnapshotTransfers {
  const label = direction === 'send' ? 'To' : 'From'
  const described = (name: string, help: string): Description => ({
    name: `etcd_network_snapshot_${direction}_${name}`,
    help,
    labels: [label],
  })
  const byPeer = new Map<NodeId, Transfers>()
  const read = (value: (transfers: Transfers) => number): Sample[] =>
    [...byPeer].map(([peer, transfers]) => [value(transfers), peer])
  const isPositive = ([count]: Sample): boolean => count > 0
  const seconds = histogram(
    registry,
    described('total_duration_seconds', 'Duration of successful snapshot transfers.'),
    LONG_SECONDS,
  )
  gauges(registry, described('inflights_total', 'Snapshot transfers in progress.'), () =>
    read(({ inFlight }) => inFlight),
  )
  counters(registry, described('success', 'Successful snapshot transfers.'), () =>
    read(({ succeeded }) => succeeded).filter(isPositive),
  )
  counters(registry, described('failures', 'Failed snapshot transfers.'), () =>
    read(({ failed }) => failed).filter(isPositive),
  )
  return {
    async run(peer, transfer) {
      const transfers = byPeer.get(peer) ?? { inFlight: 0, succeeded: 0, failed: 0 }
      byPeer.set(peer, transfers)
      const startedAt = now()
      transfers.inFlight += 1
      try {
        await transfer()
        transfers.succeeded += 1
        seconds.observe({ [label]: peer }, (now() - startedAt) / 1_000)
      } catch (error) {
        transfers.failed += 1
        throw error
      } finally {
        transfers.inFlight -= 1
      }
    },
  }
}
