/** Watchers that resume far behind: an old list and all events since must give the current list. */
import { setTimeout } from 'node:timers/promises'
import type { EtcdClient } from '@coracle/etcd-client'
import type { Cluster } from '../cluster.ts'
import { randomFrom } from '../random.ts'
import type { Report } from '../report.ts'
import { until } from '../until.ts'
import type { History } from './history.ts'
import { expectEqual, list, summaryOf } from './listing.ts'
import { KINDS } from './objects.ts'

const RULE = 'a watch from the past delivers every change'

export interface CatchUp {
  readonly prefix: string
  readonly history: History
  readonly report: Report
  /** The reader stops for so long after every 50th batch. */
  readonly pauseMs: number
}

/** Waits for as long as it takes: the caller knows whether faults excuse a delay. */
export async function catchUp(
  client: EtcdClient,
  { prefix, history, report, pauseMs }: CatchUp,
): Promise<void> {
  using pin = history.pin()
  const patiently = { timeoutMs: Infinity, waitForReady: true }
  const { revision } = await until('a marker is written', () => client.put(`${prefix}marker`, ''))
  const expected = await list(client, prefix, { ...patiently, revision })
  const found = await list(client, prefix, { ...patiently, revision: pin.revision })
  // A request for progress could wake a stream that has stalled.
  const options = { ...patiently, startRevision: pin.revision + 1, progressIntervalMs: 2 ** 30 }
  let batches = 0
  for await (const batch of client.watchBatches({ prefix }, options)) {
    for (const { type, pair } of batch.events.filter(
      (event) => event.pair.modRevision <= revision,
    )) {
      report.count('bytes watched from the past', pair.value.length)
      if (type === 'put') found.set(pair.keyText, summaryOf(pair))
      else found.delete(pair.keyText)
    }
    if (batch.revision >= revision) break
    if (pauseMs > 0 && batches++ % 50 === 0) await setTimeout(pauseMs)
  }
  expectEqual(RULE, { expected, found })
  report.count('watches that caught up')
}

/** One slow reader after the other, through all faults. */
export async function catchUpRepeatedly(
  cluster: Cluster,
  history: History,
  report: Report,
  signal: AbortSignal,
): Promise<void> {
  const random = randomFrom(0)
  while (await setTimeout(3_000, true, { signal }).catch(() => false))
    await catchUp(cluster.anyClient(), {
      prefix: random.pick(KINDS).prefix,
      history,
      report,
      pauseMs: 500,
    })
}
