/**
 * Cuts a long watch response into fragments while it arrives. etcd sends a backlog of up to 1,000
 * revisions as one message. It can fragment that itself, but at a cost that is quadratic in the events.
 */
import { codecOf, fieldNumber } from '@coracle/etcd-protocol'
import type { Split } from './framing.ts'

const VARINT = 0
const LENGTH_DELIMITED = 2
const EVENT_TAG = fieldNumber('etcdserverpb.WatchResponse', 'events') * 8 + LENGTH_DELIMITED
const FRAGMENT = codecOf('etcdserverpb.WatchResponse').encode({ fragment: true })

/** Cuts before the last event that has begun. Both parts get the other fields. */
export const splitWatchResponse: Split = (beginning) => {
  const fields = [...fieldsIn(beginning)]
  const cut = fields.findLast(({ tag }) => tag === EVENT_TAG)?.from ?? 0
  const before = fields.filter(({ from }) => from < cut)
  const others = before.filter(({ tag }) => tag !== EVENT_TAG)
  if (others.length === before.length) return null
  return {
    whole: Buffer.concat([beginning.subarray(0, cut), FRAGMENT]),
    rest: Buffer.concat([
      ...others.map(({ from, to }) => beginning.subarray(from, to)),
      beginning.subarray(cut),
    ]),
  }
}

/** The fields that begin in the bytes, up to the first of another wire type. The last may be cut short. */
function* fieldsIn(bytes: Uint8Array): Generator<Record<'tag' | 'from' | 'to', number>> {
  let at = 0
  const varint = (): number => {
    for (let value = 0, factor = 1; ; factor *= 0x80) {
      const byte = bytes[at++] ?? 0
      value += (byte & 0x7f) * factor
      if (byte < 0x80) return value
    }
  }
  while (at < bytes.length) {
    const from = at
    const tag = varint()
    const value = varint()
    if (tag % 8 === LENGTH_DELIMITED) at += value
    else if (tag % 8 !== VARINT) return
    yield { tag, from, to: at }
  }
}
