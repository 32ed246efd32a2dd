/**
 * Splits large watch responses into fragments as they arrive. etcd sends up to 1,000 revisions per
 * message, and its server-side fragmentation takes quadratic time in the number of events.
 */
import { codecOf, fieldNumber } from '@coracle/etcd-protocol'
import type { Split } from './framing.ts'

const VARINT = 0
const LENGTH_DELIMITED = 2
const EVENT_TAG = fieldNumber('etcdserverpb.WatchResponse', 'events') * 8 + LENGTH_DELIMITED
const FRAGMENT = codecOf('etcdserverpb.WatchResponse').encode({ fragment: true })

/**
 * Splits before the last, possibly incomplete, event. Non-event fields are copied to both parts.
 */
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

/** Yields field offsets, stopping at an unsupported wire type. The last field may be truncated. */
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
