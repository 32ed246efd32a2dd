/** Opens many watchers on one member and counts their events. */
import { codecOf, fieldNumber } from '@coracle/etcd-protocol'
import { type Http2Client, http2Client, type Http2Sink } from './http2-client.ts'
import { countOf } from './requests.ts'

const CONNECTIONS = 10
const STREAMS = 10
const CREATED = fieldNumber('etcdserverpb.WatchResponse', 'created')
const EVENTS = fieldNumber('etcdserverpb.WatchResponse', 'events')
const requests = codecOf('etcdserverpb.WatchRequest')

export interface Watchers extends Disposable {
  /** Number of events received so far. */
  readonly events: number
  /** Resolves once the event count reaches `events`. */
  arrived(events: number): Promise<void>
}

/**
 * Opens `count` watchers, spread over 100 streams, and resolves when all are created. `keyOf`
 * selects each watcher's key. Events are counted without being decoded, so that the client is not
 * the bottleneck.
 */
export async function openWatchers(
  address: string,
  count: number,
  keyOf: (number: number) => string,
): Promise<Watchers> {
  let created = 0
  let events = 0
  let isDone = (): boolean => false
  let wake = (): void => {}
  let fail: (error: Error) => void = () => {}
  const until = (condition: () => boolean): Promise<void> =>
    new Promise((resolve, reject) => {
      isDone = condition
      wake = resolve
      fail = reject
      if (isDone()) resolve()
    })
  const sink: Http2Sink = {
    message(bytes, start, end) {
      if (created < count) created += countOf(CREATED, bytes, start, end)
      events += countOf(EVENTS, bytes, start, end)
      if (isDone()) wake()
    },
    failed: (error) => fail(error),
  }
  const clients: Http2Client[] = []
  const streams: { readonly client: Http2Client; readonly id: number }[] = []
  for (let connection = 0; connection < CONNECTIONS; connection += 1) {
    const client = await http2Client(address, sink)
    clients.push(client)
    for (let stream = 0; stream < STREAMS; stream += 1)
      streams.push({ client, id: client.open('/etcdserverpb.Watch/Watch') })
  }
  for (let number = 0; number < count; number += 1) {
    const create = requests.encode({ create_request: { key: Buffer.from(keyOf(number)) } })
    const { client, id } = streams[number % streams.length] as (typeof streams)[number]
    client.send(id, create)
    // Create watchers in batches to bound the send queue.
    if (number % 5_000 === 4_999) await until(() => created > number - 5_000)
  }
  await until(() => created === count)
  return {
    get events() {
      return events
    },
    arrived: (wanted) => until(() => events >= wanted),
    [Symbol.dispose]() {
      for (const client of clients) client[Symbol.dispose]()
    },
  }
}
