/**
 * Splits watch responses that exceed the request size limit, if the client enabled the `fragment`
 * option.
 */
import { codecOf, type Init } from '@coracle/etcd-protocol'
import type { Event, WatchResponse } from '@coracle/etcd-protocol/wire'

const responses = codecOf('etcdserverpb.WatchResponse')
const events = codecOf('mvccpb.Event')

/** The maximum size of the protobuf tag and length prefix for one event. */
const FRAMING_BYTES = 6

/**
 * Splits a response into fragments smaller than `maxBytes`, unless a single event is larger. Sets
 * `fragment` on all but the last.
 */
export function* fragments(
  whole: Init<WatchResponse>,
  maxBytes: number,
): Generator<Init<WatchResponse>> {
  const { events: all = [], ...rest } = whole
  if (all.length < 2 || responses.encode(whole).length < maxBytes) return yield whole
  const emptyBytes = responses.encode({ ...rest, fragment: true }).length
  let piece: Init<Event>[] = []
  let bytes = emptyBytes
  for (const event of all) {
    const more = events.encode(event).length + FRAMING_BYTES
    if (piece.length > 0 && bytes + more >= maxBytes) {
      yield { ...rest, fragment: true, events: piece }
      piece = []
      bytes = emptyBytes
    }
    piece.push(event)
    bytes += more
  }
  yield { ...rest, events: piece }
}
