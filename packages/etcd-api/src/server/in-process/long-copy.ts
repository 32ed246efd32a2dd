/** Copies a large response incrementally, so that the event loop is not blocked. */
import { codecNamed, codecOf } from '@coracle/etcd-protocol'
import { complete } from '@coracle/etcd-protocol/internal'
import type { IoTask } from '@coracle/kv-state-machine'
import { waitFor } from '@coracle/kv-state-machine/internal'
import { keyValue } from '../../protocol/key-value.ts'
import {
  fetchedPairs,
  findLongPart,
  type LongResponse,
  PAIRS_PER_BATCH,
} from '../../protocol/long-response.ts'

const operations = codecOf('etcdserverpb.ResponseOp')

/** Returns a copy of the response in the form that a network client would receive. */
export function* copyOfLong({ parts: { type, rest, list } }: LongResponse): IoTask<object> {
  const items: object[] = []
  if ('pairs' in list)
    for (const some of fetchedPairs(list.pairs)) {
      if (some instanceof Promise) yield* waitFor(() => some)
      else
        for (const pair of some) {
          const copy = {
            ...keyValue(pair),
            key: new Uint8Array(pair.key),
            value: new Uint8Array(pair.value),
          }
          if (items.push(copy) % PAIRS_PER_BATCH === 0) yield
        }
    }
  else
    for (const response of list.responses) {
      const long = findLongPart(response)
      if (long === null) items.push(complete(operations, response))
      else
        items.push(
          Object.assign(complete(operations, {}), { [long[0]]: yield* copyOfLong(long[1]) }),
        )
      if (items.length % PAIRS_PER_BATCH === 0) yield
    }
  return Object.assign(complete(codecNamed(type), rest), { [list.name]: items })
}
