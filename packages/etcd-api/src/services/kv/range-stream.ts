/** Splits a range result into RangeStream messages. */
import type { Init } from '@coracle/etcd-protocol'
import type { KeyValue, RangeStreamResponse, ResponseHeader } from '@coracle/etcd-protocol/wire'
import type { RangeReading, RangeRequest } from '@coracle/kv-state-machine'
import * as errors from '../../protocol/errors.ts'
import { keyValue } from '../../protocol/key-value.ts'
import { fetchedPairs } from '../../protocol/long-response.ts'

/**
 * Rejects options that RangeStream does not support. As in etcd, results can only be sorted by
 * ascending key, and revision filters are not allowed. A sort target without a sort order is
 * accepted.
 */
export function checkStreamable(request: RangeRequest): void {
  const { sortOrder, sortTarget } = request
  const isOrderOfKeys = sortTarget === 'key' && sortOrder === 'ascend'
  if (sortOrder !== 'none' && !isOrderOfKeys) throw errors.streamWithSort
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request
  if (minModRevision || maxModRevision || minCreateRevision || maxCreateRevision)
    throw errors.streamWithFilters
}

const FIRST_CHUNK_KEYS = 10
/** The maximum number of keys per message. Encoding a larger message would block the event loop. */
const MAX_CHUNK_KEYS = 1_000

/**
 * Splits a range result into messages of roughly `chunkBytes` each. Only the last message includes
 * the header, `count` and `more`.
 *
 * The first message has few keys, so that the client gets a fast response. The number of keys then
 * doubles if a message is under half the target size, and halves if it is over the target. A
 * message is cut off when it reaches twice the target.
 */
export async function* rangeChunks(
  header: ResponseHeader,
  { kvs, more, count }: RangeReading,
  chunkBytes: number,
): AsyncGenerator<Init<RangeStreamResponse>> {
  let left = kvs.length
  let keys = FIRST_CHUNK_KEYS
  let bytes = 0
  let chunk: KeyValue[] = []
  for (const some of fetchedPairs(kvs))
    if (some instanceof Promise) await some
    else
      for (const pair of some) {
        chunk.push(keyValue(pair))
        bytes += pair.key.length + pair.value.length
        left -= 1
        const isFull = chunk.length === keys || bytes >= 2 * chunkBytes
        if (!isFull || left === 0) continue
        yield { range_response: { kvs: chunk } }
        if (2 * bytes <= chunkBytes) keys = Math.min(2 * keys, MAX_CHUNK_KEYS)
        else if (bytes > chunkBytes) keys = Math.max(1, keys >> 1)
        chunk = []
        bytes = 0
      }
  yield { range_response: { header, kvs: chunk, more, count } }
}
