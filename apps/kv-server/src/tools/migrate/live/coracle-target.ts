/** A migration target that implements the coracle.Migration service. */
import { addAbortListener, once } from 'node:events'
import { type Batch, countBytes } from '@coracle/backup/internal'
import { ClientError, Code, type DuplexStream, type EtcdClient } from '@coracle/etcd-client'
import { fromBigInt, type Init, toSafeInteger } from '@coracle/etcd-protocol'
import type { Event, MigrationState, ReplayRequest } from '@coracle/etcd-protocol/wire'
import type { MigrationPhase } from '@coracle/kv-state-machine/internal'
import type { Cluster } from './cluster.ts'
import type { Target, TargetState } from './target.ts'
import { splitIntoChunks } from './tasks.ts'

type ReplayStream = DuplexStream<'coracle.Migration/Replay'>

/**
 * The maximum size of each message in the replay stream. It is small enough for any
 * `--max-request-bytes` setting.
 */
const FRAGMENT_BYTES = 256 << 10
const LEASES_PER_FRAGMENT = 8_192
/** The finish step can be slow, because it renews every copied lease. */
const FINISH_TIMEOUT_MS = 600_000

export function coracleTarget(cluster: Cluster): Target {
  const { client } = cluster
  let stream: ReplayStream | null = null
  return {
    ...cluster,
    hasPhases: true,
    state: () => fetchMigrationState(client),
    async enter(phase, { epoch, revision, source, sourceUrls }) {
      const request = { phase, epoch, revision, source, source_urls: sourceUrls }
      const options = phase === 'finished' ? { timeoutMs: FINISH_TIMEOUT_MS } : {}
      return toTargetState(await client.raw.call('coracle.Migration/Transition', request, options))
    },
    async apply(batch, signal) {
      const open = (stream ??= await client.raw.open('coracle.Migration/Replay'))
      const close = (): void => {
        open.close()
        stream = null
      }
      signal.throwIfAborted()
      using _ = addAbortListener(signal, close)
      // Discard the stream on failure, because it may still hold fragments or responses from this
      // batch.
      await send(open, batch).catch((error: unknown) => {
        close()
        throw error
      })
    },
    // No-op, because a Coracle target suspends lease expiry during the migration.
    async holdLeases(signal) {
      if (!signal.aborted) await once(signal, 'abort')
      throw signal.reason
    },
    renewLeases: () => Promise.resolve(),
  }
}

/**
 * Fetches the cluster's migration state. Rejects with UNIMPLEMENTED if the server has no migration
 * service.
 */
export async function fetchMigrationState(client: EtcdClient): Promise<TargetState> {
  return toTargetState(await client.raw.call('coracle.Migration/State'))
}

function toTargetState({
  phase,
  epoch,
  revision,
  source,
  source_urls: sourceUrls,
}: MigrationState): TargetState {
  return {
    phase: phase as MigrationPhase,
    epoch: toSafeInteger(epoch),
    revision: toSafeInteger(revision),
    source,
    sourceUrls,
  }
}

const FRAGMENTS_IN_FLIGHT = 8

/**
 * Sends a batch as a sequence of fragments. The target acknowledges each fragment, and applies the
 * batch once it has received them all.
 */
async function send(stream: ReplayStream, batch: Batch): Promise<void> {
  const fragments = [...splitIntoFragments(batch)]
  for (const window of splitIntoChunks(fragments, FRAGMENTS_IN_FLIGHT)) {
    for (const each of window) stream.send({ ...each, fragment: each !== fragments.at(-1) })
    for (const _ of window)
      if ((await stream.next()) === null)
        throw new ClientError({
          code: Code.UNAVAILABLE,
          message: 'the stream to the new cluster was closed',
        })
  }
}

function* splitIntoFragments({
  granted = [],
  revisions = [],
  ended = [],
}: Batch): Generator<Init<ReplayRequest>> {
  for (const some of splitIntoChunks(granted, LEASES_PER_FRAGMENT))
    yield { granted: some.map(({ id, ttl }) => ({ ID: fromBigInt(id), TTL: ttl })) }
  let events: Event[] = []
  let bytes = 0
  for (const event of revisions.flatMap((revision) => revision.events)) {
    if (events.length > 0 && bytes + countBytes(event) > FRAGMENT_BYTES) {
      yield { events }
      events = []
      bytes = 0
    }
    events.push(event)
    bytes += countBytes(event)
  }
  if (events.length > 0) yield { events }
  for (const some of splitIntoChunks(ended, LEASES_PER_FRAGMENT))
    yield { ended: some.map((id) => ({ ID: fromBigInt(id) })) }
}
