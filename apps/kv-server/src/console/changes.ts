/** Streams the changes below a prefix to the page, in a few small batches a second however many there are. */
import type { Change, ChangeBatch, ChangesRequest } from '@coracle/console/api'
import { ClientError, Code, intervalOf } from '@coracle/etcd-client'
import { toSafeInteger } from '@coracle/etcd-protocol'
import type { Event } from '@coracle/etcd-protocol/wire'
import { ConsoleError } from './failure.ts'
import type { Response } from './http.ts'
import { intersect } from './key-range.ts'
import { keyOfText, textOfKey } from './key-text.ts'
import type { Caller } from './operations/operation.ts'

const BATCH_MS = 300
const BATCH_CHANGES = 50

/** Ends with the watch. It is not resumed, so that a member that shuts down need not wait for it. */
export async function streamChanges(
  { prefix, range }: ChangesRequest,
  { etcd, options }: Caller,
  response: Response,
): Promise<void> {
  const keys = intersect(keyOfText(prefix), range)
  if (keys === null) throw new ConsoleError('invalid', 'the prefix is outside the range')
  using watch = await etcd.raw.open('etcdserverpb.Watch/Watch', options)
  watch.send({ create_request: { ...intervalOf(keys), fragment: true } })
  const created = await watch.next()
  if (created?.canceled)
    throw new ClientError({ code: Code.UNKNOWN, message: created.cancel_reason })
  let count = 0
  let last: readonly Event[] = []
  const flush = (): void => {
    const batch: ChangeBatch = { count, changes: last.map(changeOf).reverse() }
    response.write(`${JSON.stringify(batch)}\n`)
    count = 0
    last = []
  }
  response.writeHead(200, { 'Content-Type': 'application/x-ndjson', 'X-Accel-Buffering': 'no' })
  flush()
  const timer = setInterval(() => {
    if (count > 0 && !response.writableNeedDrain) flush()
  }, BATCH_MS)
  try {
    for (
      let next = await watch.next();
      next !== null && !next.canceled;
      next = await watch.next()
    ) {
      count += next.events.length
      last = last.concat(next.events).slice(-BATCH_CHANGES)
    }
  } finally {
    clearInterval(timer)
    response.end()
  }
}

function changeOf({ kv }: Event): Change {
  const type = (['deleted', 'created'] as const)[toSafeInteger(kv?.version)] ?? 'updated'
  return {
    key: textOfKey(kv?.key ?? new Uint8Array(0)),
    revision: toSafeInteger(kv?.mod_revision),
    type,
  }
}
