/**
 * Checks watches that start at a past revision. Applying their events to the data at that revision
 * must produce the current data.
 */
import { setTimeout } from 'node:timers/promises'
import type { EtcdClient } from '@coracle/etcd-client'
import { intervalOf } from '@coracle/etcd-client/internal'
import { toSafeInteger } from '@coracle/etcd-protocol'
import { Event_EventType } from '@coracle/etcd-protocol/wire'
import type { Cluster } from '../cluster.ts'
import { randomFrom } from '../random.ts'
import { type Report, Violation } from '../report.ts'
import { until } from '../until.ts'
import type { History } from './history.ts'
import { expectEqual, list, summaryOf } from './listing.ts'
import { KINDS } from './objects.ts'

const RULE = 'a watch from the past delivers every change'
const PATIENTLY = { timeoutMs: Infinity, waitForReady: true }

interface Change {
  readonly type: 'put' | 'delete'
  readonly pair: Parameters<typeof summaryOf>[0]
}

export interface CatchUp {
  readonly prefix: string
  readonly history: History
  readonly report: Report
  readonly watch: (
    client: EtcdClient,
    prefix: string,
    startRevision: number,
  ) => AsyncIterable<Change>
}

/**
 * Checks that a watch from a past revision delivers every change. Has no timeout of its own,
 * because delays are expected during faults.
 */
export async function catchUp(
  client: EtcdClient,
  { prefix, history, report, watch }: CatchUp,
): Promise<void> {
  using pin = history.pin()
  const { revision } = await until('a marker is written', () => client.put(`${prefix}marker`, ''))
  const expected = await list(client, prefix, { ...PATIENTLY, revision })
  const found = await list(client, prefix, { ...PATIENTLY, revision: pin.revision })
  for await (const { type, pair } of watch(client, prefix, pin.revision + 1)) {
    report.count('bytes watched from the past', pair.value.length)
    if (type === 'put') found.set(pair.keyText, summaryOf(pair))
    else found.delete(pair.keyText)
    if (pair.modRevision >= revision) break
  }
  expectEqual(RULE, { expected, found })
  report.count('watches that caught up')
}

/**
 * Repeatedly checks watches from past revisions, using a slow consumer, while faults are injected.
 */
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
      watch: pausingWatch,
    })
}

/**
 * Opens a basic watch like etcdctl's, without fragmentation, reconnection or progress requests that
 * could mask a stall.
 */
export async function* plainWatch(
  client: EtcdClient,
  prefix: string,
  startRevision: number,
): AsyncGenerator<Change> {
  using stream = await client.raw.open('etcdserverpb.Watch/Watch', PATIENTLY)
  stream.send({ create_request: { ...intervalOf({ prefix }), start_revision: startRevision } })
  for (;;) {
    const response = await stream.next()
    if (response === null || response.canceled)
      throw new Violation(RULE, `the watch of ${prefix} ended`)
    for (const { type, kv } of response.events)
      yield {
        type: type === Event_EventType.DELETE ? 'delete' : 'put',
        pair: {
          keyText: Buffer.from(kv?.key ?? []).toString(),
          value: new Uint8Array(kv?.value ?? []),
          modRevision: toSafeInteger(kv?.mod_revision),
        },
      }
  }
}

async function* pausingWatch(
  client: EtcdClient,
  prefix: string,
  startRevision: number,
): AsyncGenerator<Change> {
  let batches = 0
  for await (const { events } of client.watchBatches({ prefix }, { ...PATIENTLY, startRevision })) {
    yield* events
    if (batches++ % 50 === 0) await setTimeout(500)
  }
}
