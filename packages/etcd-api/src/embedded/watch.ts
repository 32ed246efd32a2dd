/** Watches of the in-process client. */
import { type Init, toSafeInteger } from '@coracle/etcd-protocol'
import * as wire from '@coracle/etcd-protocol/wire'
import { Code } from '@coracle/grpc-server'
import { compacted, EtcdError } from '../protocol/errors.ts'
import type { Caller, ClientStream } from './caller.ts'
import type { InProcessOptions } from './in-process-call.ts'
import { intervalOf, type Keys, type Pair, pairOf } from './values.ts'

export interface WatchOptions extends InProcessOptions {
  /** The first revision to receive. Default: the next one. */
  readonly startRevision?: number
  /** Whether events include the previous pair. Default: false. */
  readonly previous?: boolean
}

export interface WatchedEvent {
  readonly type: 'put' | 'delete'
  /** The current pair; after a deletion only the key and the revision. */
  readonly pair: Pair
  /** The previous pair, if requested and if there was one. */
  readonly previous: Pair | null
}

type Stream = ClientStream<'etcdserverpb.Watch/Watch'>

export function watchKeys(
  caller: Caller,
  keys: Keys,
  options: WatchOptions = {},
): AsyncIterable<WatchedEvent> {
  return {
    [Symbol.asyncIterator]() {
      // The stream is opened by the first `next`, so that an unused iterator leaves nothing open.
      return events(caller, keys, options)
    },
  }
}

async function* events(
  caller: Caller,
  keys: Keys,
  options: WatchOptions,
): AsyncGenerator<WatchedEvent> {
  if (options.signal?.aborted === true) return
  using stream: Stream = caller.open('etcdserverpb.Watch/Watch', options)
  const { startRevision = 0, previous = false } = options
  const create = { ...intervalOf(keys), start_revision: startRevision, prev_kv: previous }
  stream.send({ create_request: create })
  for (;;) {
    const response = await nextUnlessAborted(stream, options.signal)
    if (response === null) return
    if (response.canceled === true) throw reasonOf(response)
    for (const event of response.events ?? []) yield eventOf(event)
  }
}

async function nextUnlessAborted(
  stream: Stream,
  signal: AbortSignal | undefined,
): Promise<Init<wire.WatchResponse> | null> {
  try {
    return await stream.next()
  } catch (error) {
    if (signal?.aborted === true) return null
    throw error
  }
}

function reasonOf({
  compact_revision: revision,
  cancel_reason: reason,
}: Init<wire.WatchResponse>): Error {
  if (toSafeInteger(revision) > 0) return compacted
  return new EtcdError(Code.CANCELLED, reason ?? 'etcdserver: watch canceled')
}

function eventOf({ type, kv, prev_kv: before }: Init<wire.Event>): WatchedEvent {
  return {
    type: type === wire.Event_EventType.DELETE ? 'delete' : 'put',
    pair: pairOf(kv ?? {}),
    previous: before ? pairOf(before) : null,
  }
}
