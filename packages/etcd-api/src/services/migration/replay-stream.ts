/**
 * coracle.Migration/Replay: proposes one Raft command for each batch of revisions from the source
 * cluster.
 */
import { toBigInt, toSafeInteger } from '@coracle/etcd-protocol'
import * as wire from '@coracle/etcd-protocol/wire'
import type { LeaseGrantRequest } from '@coracle/kv-state-machine'
import type { MigrationReplay } from '@coracle/kv-state-machine/internal'
import type { ServiceContext } from '../context/context.ts'
import type { DuplexHandler } from '../context/method.ts'
import { quota } from '../context/quota.ts'
import * as errors from '../../protocol/errors.ts'
import { proposeMigration } from './propose.ts'

export function replayStream(
  context: ServiceContext,
): DuplexHandler<wire.ReplayRequest, wire.ReplayResponse> {
  const backendQuota = quota(context)
  return (call, permit) => {
    let batch = new Batch()
    const take = async (request: wire.ReplayRequest): Promise<void> => {
      const refusal = await permit(request)
      if (refusal !== null) throw refusal
      batch.add(request)
      if (batch.bytes > context.options.limits.maxPendingBytes) throw errors.requestTooLarge
      if (!request.fragment) {
        backendQuota.check(batch.valueBytes)
        await proposeMigration(context, batch)
        batch = new Batch()
      }
      const { revision } = context.options.stateMachine
      await new Promise<void>((sent) => call.write({ header: context.header(revision) }, sent))
    }
    // Process one request at a time, and stop at the first failure. The stream is paused while a
    // request is being processed.
    let last = Promise.resolve()
    const inTurn = (step: () => void | Promise<void>): void => {
      call.pause()
      const own = (last = last.then(step))
      own.then(
        () => own === last && call.resume(),
        (error: unknown) => call.end(errors.unexpected(error)),
      )
    }
    call.receive({
      message: (request) => inTurn(() => take(request)),
      end: () => inTurn(() => call.end()),
    })
  }
}

/** The estimated encoded size of one lease or one event, excluding the event's key and value. */
const ITEM_BYTES = 16

type Change = MigrationReplay['revisions'][number][number]

class Batch implements MigrationReplay {
  readonly type = 'replay'
  readonly granted: LeaseGrantRequest[] = []
  readonly revisions: Change[][] = []
  readonly ended: bigint[] = []
  after = 0
  bytes = 0
  valueBytes = 0

  /** Throws an EtcdError for an invalid lease or event, and for a gap between revisions. */
  add({ granted, events, ended }: wire.ReplayRequest): void {
    for (const { ID, TTL } of granted) {
      const lease = { id: toBigInt(ID), ttl: toSafeInteger(TTL) }
      if (lease.id === 0n || lease.ttl < 1) throw errors.invalidMigration
      this.granted.push(lease)
    }
    for (const event of events) this.#addEvent(event)
    for (const { ID } of ended) this.ended.push(toBigInt(ID))
    this.bytes += (granted.length + events.length + ended.length) * ITEM_BYTES
  }

  #addEvent({ type, kv }: wire.Event): void {
    if (!kv || kv.key.length === 0) throw errors.emptyKey
    const { key, value } = kv
    const revision = toSafeInteger(kv.mod_revision)
    if (this.revisions.length === 0) this.after = revision - 1
    const step = revision - (this.after + this.revisions.length)
    if (revision < 1 || step < 0 || step > 1) throw errors.invalidMigration
    if (step === 1) this.revisions.push([])
    const lease = toBigInt(kv.lease)
    this.revisions.at(-1)?.push(
      type === wire.Event_EventType.DELETE
        ? { type: 'delete-range', request: { key } }
        : {
            type: 'put',
            request: { key, value, lease },
          },
    )
    this.bytes += key.length + value.length
    this.valueBytes += value.length
  }
}
