/**
 * Checks that watchers receive all events of a large transaction. The cluster is otherwise idle,
 * because later writes could unblock a stalled stream and hide the bug. Several value sizes are
 * used to cover the different code paths for live events.
 */
import type { EtcdClient } from '@coracle/etcd-client'
import type { Cluster } from '../cluster.ts'
import { connect } from '../member.ts'
import type { Report } from '../report.ts'
import { finishes, until } from '../until.ts'
import { plainWatch } from './catch-up.ts'
import { expectEqual, type Listing, OBJECTS, summaryOf } from './listing.ts'
import { KINDS } from './objects.ts'
import { valueFor } from './values.ts'

const PREFIX = `${OBJECTS}burst/`
/** etcd's maximum number of operations per transaction. */
const MAX_PUTS = 128
/**
 * Large enough to cause socket backpressure, but too small to trigger a window update from the
 * client.
 */
const BURST_BYTES = 400_000

/**
 * Checks that watchers on every endpoint receive a complete burst for each value size. Requires an
 * idle cluster.
 */
export async function expectBurstsEverywhere(cluster: Cluster, report: Report): Promise<void> {
  const urls = cluster.members.flatMap((member) => Object.values(member.urls))
  for (const size of new Set(KINDS.flatMap(({ sizes }) => sizes))) {
    const clients = urls.map((url) => connect([url]))
    try {
      await finishes(`a watch of a burst of values of ${size} bytes`, burst(cluster, clients, size))
    } finally {
      for (const client of clients) await client.close()
    }
    report.count('bursts that all watchers received')
  }
}

async function burst(
  cluster: Cluster,
  watchers: readonly EtcdClient[],
  size: number,
): Promise<void> {
  const prefix = `${PREFIX}${size}/`
  const marker = await until('a marker is written', () => cluster.anyClient().put(prefix, ''))
  const watches = watchers.map((client) => plainWatch(client, prefix, marker.revision))
  // Wait for the marker event, which shows that the watcher has caught up.
  for (const watch of watches) await watch.next()
  const count = Math.min(MAX_PUTS, Math.ceil(BURST_BYTES / size))
  const success = Array.from({ length: count }, (_, i) => ({
    put: `${prefix}${i}`,
    value: valueFor(`${prefix}${i}`, size),
  }))
  const { revision } = await until('a burst is written', () => cluster.anyClient().txn({ success }))
  const expected: Listing = new Map(
    success.map(({ put, value }) => [
      put,
      summaryOf({ keyText: put, value, modRevision: revision }),
    ]),
  )
  for (const watch of watches) {
    const found: Listing = new Map()
    // A retried write may have been applied twice.
    for await (const { pair } of watch) {
      if (pair.modRevision === revision) found.set(pair.keyText, summaryOf(pair))
      if (found.size === count) break
    }
    expectEqual('a watch delivers every change of a burst', { expected, found })
  }
}
