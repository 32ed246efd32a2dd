/** Tests for snapshot transfers. */
import type { HeldSnapshot, OpenSnapshot } from '../contracts/transport.ts'
import { check, checkEqual, embedded, joined, seededBytes } from './check.ts'
import { sampleMessages } from './samples.ts'
import {
  eventually,
  pause,
  rejection,
  settled,
  type Cluster,
  type ClusterTest,
} from './transport-cluster.ts'
import {
  collect,
  drain,
  each,
  endless,
  failing,
  neverAborted,
  pausedUntil,
  latch,
  NOTHING,
  snapshotMessage,
  readAll,
  tracked,
  fromStart,
} from './transport-streams.ts'

const MIB = 1 << 20

export function snapshotTests(test: ClusterTest): void {
  contentTests(test)
  openingTests(test)
  failureTests(test)
  concurrencyTests(test)
}

function contentTests(test: ClusterTest): void {
  const contents: [string, readonly number[]][] = [
    ['an empty snapshot', []],
    ['one byte', [1]],
    ['empty chunks among others', [0, 5, 0, 0, 7, 0]],
    ['chunks of odd sizes', [1, 65_537, 3, 262_144, 99_999, 1, 8_191]],
    ['one chunk of 20 MiB', [20 * MIB]],
    ['20 MiB in many chunks', Array.from({ length: 320 }, () => 65_536)],
  ]
  for (const [what, sizes] of contents)
    test(`the peer gets exactly the bytes that were sent: ${what}`, async ({ a, b }) => {
      const sent = sizes.map((size, at) => embedded(seededBytes(size, at)))
      const received = collect(b)
      await settled(
        'sending',
        a.transport.sendSnapshot(snapshotMessage(), fromStart(each(sent)), neverAborted()),
      )
      checkEqual(received.message, snapshotMessage(), 'the opening message')
      checkEqual(joined(received.chunks), joined(sent), 'the snapshot')
    })

  // These sizes are at and around common buffer and frame size limits.
  const edges = [16_384, 65_536, 262_144, MIB].flatMap((size) => [size - 1, size, size + 1])
  const readers = {
    slow: { everyBytes: 1, pauseMs: 0 },
    pausing: { everyBytes: 2 * MIB, pauseMs: 40 },
  }
  for (const [kind, { everyBytes, pauseMs }] of Object.entries(readers))
    test(`a snapshot transfer completes if the receiver is ${kind}`, async ({ a, b }) => {
      const sent = [...edges, ...edges.toReversed()].map((size, at) => seededBytes(size, at))
      const received: Uint8Array[] = []
      b.onSnapshot = async (_message, open) => {
        let untilPause = 0
        for await (const chunk of (await open(NOTHING)).chunks) {
          received.push(chunk)
          untilPause -= chunk.length
          if (untilPause > 0) continue
          untilPause = everyBytes
          await pause(pauseMs)
        }
      }
      await settled(
        'sending',
        a.transport.sendSnapshot(snapshotMessage(), fromStart(each(sent)), neverAborted()),
      )
      checkEqual(joined(received), joined(sent), 'the snapshot')
    })

  test('resumes a snapshot transfer at large offsets (around 2^31, 2^32 and 2^53)', async ({
    a,
    b,
  }) => {
    const sent = seededBytes(100, 1)
    const rest: OpenSnapshot = async (held) => ({ offset: held.bytes, chunks: each([sent]) })
    for (const bytes of [2 ** 31 - 1, 2 ** 32 - 1, 2 ** 32 + 1, 2 ** 53 - 101]) {
      const received = { offset: 0, chunks: [] as Uint8Array[] }
      b.onSnapshot = async (_message, open) => {
        const { offset, chunks } = await open({ bytes, checksum: 2 ** 32 - 1 })
        received.offset = offset
        for await (const chunk of chunks) received.chunks.push(chunk)
      }
      await settled('sending', a.transport.sendSnapshot(snapshotMessage(), rest, neverAborted()))
      checkEqual([received.offset, joined(received.chunks)], [bytes, sent], 'the rest')
    }
  })

  test('does not modify snapshot chunks after delivering them', async ({ a, b }) => {
    const sent = Array.from({ length: 400 }, (_, at) => seededBytes(10_000 + at, at))
    const received = collect(b)
    await settled(
      'sending',
      a.transport.sendSnapshot(snapshotMessage(), fromStart(each(sent)), neverAborted()),
    )
    checkEqual(joined(received.chunks), joined(sent), 'previously read chunks')
  })

  test('sendSnapshot resolves only after onSnapshot has resolved', async ({ a, b }) => {
    const gate = latch()
    let read = false
    b.onSnapshot = async (_message, open) => {
      await drain(open)
      read = true
      await gate.opened
    }
    let resolved = false
    const sending = a.transport
      .sendSnapshot(snapshotMessage(), fromStart(each([seededBytes(1000, 1)])), neverAborted())
      .then(() => (resolved = true))
    await eventually('the entire snapshot is read', () => read)
    await pause(50)
    check(!resolved, 'sendSnapshot resolved before the peer finished')
    gate.open()
    await settled('sending', sending)
  })

  test('the receiver can acknowledge a snapshot without reading it', async ({ a, b }) => {
    b.onSnapshot = () => Promise.resolve()
    const source = tracked([seededBytes(MIB, 1), seededBytes(MIB, 2)])
    await settled(
      'sending',
      a.transport.sendSnapshot(snapshotMessage(), fromStart(source), neverAborted()),
    )
    check(source.bytesRead === 0, 'the snapshot source was read')
  })

  test('can send snapshots to two peers concurrently', async ({ a, b, c }) => {
    const sent = [seededBytes(3 * MIB, 3)]
    const received = [collect(b), collect(c)]
    const forC = { ...snapshotMessage(), to: 'c' }
    await settled(
      'sending both',
      Promise.all([
        a.transport.sendSnapshot(snapshotMessage(), fromStart(each(sent)), neverAborted()),
        a.transport.sendSnapshot(forC, fromStart(each(sent)), neverAborted()),
      ]),
    )
    for (const { chunks } of received) checkEqual(joined(chunks), joined(sent), 'the snapshot')
  })

  test('rejects a second concurrent snapshot transfer to the same peer', async ({ a, b }) => {
    const received = collect(b)
    const gate = latch()
    const first = a.transport.sendSnapshot(
      snapshotMessage(),
      fromStart(pausedUntil(gate.opened)),
      neverAborted(),
    )
    await eventually('the first transfer has started', () => received.message !== null)
    const second = a.transport.sendSnapshot(snapshotMessage(), fromStart(each([])), neverAborted())
    await rejection('a second snapshot to the same peer', second)
    gate.open()
    await settled('the first', first)
    collect(b)
    await settled(
      'a subsequent transfer',
      a.transport.sendSnapshot(snapshotMessage(), fromStart(each([])), neverAborted()),
    )
  })
}

function openingTests(test: ClusterTest): void {
  test('every field of install-snapshot arrives unchanged', async ({ a, b }) => {
    for (const message of sampleMessages()) {
      if (message.type !== 'install-snapshot') continue
      const expected = structuredClone(message)
      const received = collect(b)
      await settled(
        'sending',
        a.transport.sendSnapshot(message, fromStart(each([])), neverAborted()),
      )
      checkEqual(received.message, expected, message.type)
    }
  })

  test('does not alter the base field of an incremental snapshot request', async ({ a, b }) => {
    const base = embedded(seededBytes(1_024, 1))
    b.onSnapshot = async (_message, open) => readAll((await open({ ...NOTHING, base })).chunks)
    const open: OpenSnapshot = async (held) => {
      if (held.base !== undefined) checkEqual(held.base, base, 'the base')
      return { offset: 0, chunks: each([]) }
    }
    await settled(
      'sending',
      a.transport.sendSnapshot({ ...snapshotMessage(), incremental: true }, open, neverAborted()),
    )
  })

  test('sender and receiver negotiate the offset at which a snapshot transfer resumes', async ({
    a,
    b,
  }) => {
    const held: HeldSnapshot = { bytes: 2 ** 40, checksum: 0xff_ff_ff_fe }
    const reported: HeldSnapshot[] = []
    const got: number[] = []
    const sent = seededBytes(300_000, 1)
    b.onSnapshot = async (_message, open) => {
      const { offset, chunks } = await open(held)
      got.push(offset)
      const parts: Uint8Array[] = []
      for await (const chunk of chunks) parts.push(chunk)
      checkEqual(joined(parts), sent, 'the rest of the snapshot')
    }
    const open: OpenSnapshot = async (holds) => {
      reported.push(holds)
      return { offset: 2 ** 40, chunks: each([sent]) }
    }
    await settled('sending', a.transport.sendSnapshot(snapshotMessage(), open, neverAborted()))
    checkEqual(reported, [held], 'the resume state received by the sender')
    checkEqual(got, [2 ** 40], 'the start offset')
  })

  test('does not read snapshot data until the receiver requests it', async ({ a, b }) => {
    const gate = latch()
    let isOffered = false
    b.onSnapshot = async (_message, open) => {
      isOffered = true
      await gate.opened
      await drain(open)
    }
    const source = tracked([seededBytes(MIB, 1)])
    const sending = a.transport.sendSnapshot(snapshotMessage(), fromStart(source), neverAborted())
    await eventually('the peer receives the offer', () => isOffered)
    await pause(50)
    check(source.bytesRead === 0, 'the snapshot source was read')
    gate.open()
    await settled('sending', sending)
  })

  test('a snapshot can be opened only once', async ({ a, b }) => {
    b.onSnapshot = async (_message, open) => {
      await drain(open)
      await rejection('opening it again', open(NOTHING))
    }
    await settled(
      'sending',
      a.transport.sendSnapshot(
        snapshotMessage(),
        fromStart(each([seededBytes(10, 1)])),
        neverAborted(),
      ),
    )
  })

  test('the transfer fails on both nodes if the sender cannot open the snapshot', async (cluster) => {
    const { a, b } = cluster
    const reason = new Error('a newer one came between')
    let failed = false
    b.onSnapshot = async (_message, open) => {
      await open(NOTHING).catch((error: unknown) => {
        failed = true
        throw error
      })
    }
    const sending = a.transport.sendSnapshot(
      snapshotMessage(),
      () => Promise.reject(reason),
      neverAborted(),
    )
    check((await rejection('sending', sending)) === reason, 'another reason')
    await eventually('the peer receives the error', () => failed)
    await cluster.reached('a', 'b')
  })

  test('aborting while the snapshot is being opened fails the transfer on both nodes', async ({
    a,
    b,
  }) => {
    let isOffered = false
    let failed = false
    b.onSnapshot = async (_message, open) => {
      isOffered = true
      await open(NOTHING).catch((error: unknown) => {
        failed = true
        throw error
      })
    }
    const abort = new AbortController()
    const never: OpenSnapshot = () => new Promise(() => {})
    const sending = a.transport.sendSnapshot(snapshotMessage(), never, { signal: abort.signal })
    const rejected = rejection('sending', sending)
    await eventually('the peer receives the offer', () => isOffered)
    abort.abort(new Error('enough'))
    check(String(await rejected).includes('enough'), 'another reason')
    await eventually('the peer receives the error', () => failed)
  })
}

function failureTests(test: ClusterTest): void {
  test('sendSnapshot rejects if onSnapshot rejects', async ({ a, b }) => {
    b.onSnapshot = async (_message, open) => {
      await drain(open)
      throw new Error('the disk is full')
    }
    const sending = a.transport.sendSnapshot(
      snapshotMessage(),
      fromStart(each([seededBytes(1000, 1)])),
      neverAborted(),
    )
    await rejection('sending to a peer that refuses', sending)
  })

  test('sendSnapshot rejects if onSnapshot rejects without reading', async ({ a, b }) => {
    b.onSnapshot = () => Promise.reject(new Error('not now'))
    const source = endless()
    await rejection(
      'sending',
      a.transport.sendSnapshot(snapshotMessage(), fromStart(source), neverAborted()),
    )
    check(source.bytesRead === 0, 'the snapshot source was read')
  })

  test('sendSnapshot rejects if onSnapshot rejects during the transfer', async ({ a, b }) => {
    b.onSnapshot = async (_message, open) => {
      const { chunks } = await open(NOTHING)
      await chunks[Symbol.asyncIterator]().next()
      throw new Error('not that')
    }
    const source = endless()
    await rejection(
      'sending',
      a.transport.sendSnapshot(snapshotMessage(), fromStart(source), neverAborted()),
    )
    await eventually('the source was released', () => source.released)
  })

  test('aborting a snapshot transfer fails it on both nodes', async (cluster) => {
    const { a, b } = cluster
    const received = collect(b)
    const abort = new AbortController()
    const reason = new Error('no longer wanted')
    const source = endless()
    const sending = a.transport.sendSnapshot(snapshotMessage(), fromStart(source), {
      signal: abort.signal,
    })
    const rejected = rejection('an aborted snapshot', sending)
    await eventually('snapshot data arrives', () => received.chunks.length > 0)
    abort.abort(reason)
    check((await rejected) === reason, 'it rejected with another reason')
    await eventually('the chunks failed', () => received.ended !== null)
    check(received.ended === 'failed', 'a truncated snapshot ended without an error')
    await eventually('the source was released', () => source.released)
    await cluster.reached('a', 'b')
  })

  test('sendSnapshot rejects immediately if the signal is already aborted', async ({ a, b }) => {
    const received = collect(b)
    const reason = new Error('too late')
    const signal = AbortSignal.abort(reason)
    const sending = a.transport.sendSnapshot(snapshotMessage(), fromStart(each([])), { signal })
    check((await rejection('an aborted start', sending)) === reason, 'another reason')
    check(received.message === null, 'the peer was offered the snapshot')
  })

  test('sendSnapshot can be aborted while it waits for the acknowledgement', async ({ a, b }) => {
    const received = collect(b)
    const { onSnapshot } = b
    b.onSnapshot = async (message, open) => {
      await onSnapshot(message, open)
      await new Promise(() => {})
    }
    const abort = new AbortController()
    const sending = a.transport.sendSnapshot(snapshotMessage(), fromStart(each([])), {
      signal: abort.signal,
    })
    const rejected = rejection('sending', sending)
    await eventually('the entire snapshot is read', () => received.ended === 'ended')
    abort.abort(new Error('enough'))
    check(String(await rejected).includes('enough'), 'another reason')
  })

  test('the transfer fails on both nodes if the sender cannot read the snapshot', async (cluster) => {
    const { a, b } = cluster
    const received = collect(b)
    const broken = new Error('unreadable sector')
    const sending = a.transport.sendSnapshot(
      snapshotMessage(),
      fromStart(failing(broken)),
      neverAborted(),
    )
    check((await rejection('a failing source', sending)) === broken, 'another reason')
    await eventually('the chunks failed', () => received.ended !== null)
    check(received.ended === 'failed', 'a truncated snapshot ended without an error')
    await cluster.reached('a', 'b')
  })

  test('sendSnapshot rejects if the peer is not running', async ({ a, b }) => {
    await b.transport[Symbol.asyncDispose]()
    const source = endless()
    await rejection(
      'sending to an unreachable peer',
      a.transport.sendSnapshot(snapshotMessage(), fromStart(source), neverAborted()),
    )
  })

  test('sendSnapshot rejects for an unknown peer', async ({ a }) => {
    const message = { ...snapshotMessage(), to: 'nobody' }
    await rejection(
      'sending to an unreachable peer',
      a.transport.sendSnapshot(message, fromStart(each([])), neverAborted()),
    )
  })

  test('sendSnapshot rejects if the peer stops during the transfer', async (cluster) => {
    const { a, b } = cluster
    const received = collect(b)
    const source = endless()
    const rejected = rejection(
      'sending',
      a.transport.sendSnapshot(snapshotMessage(), fromStart(source), neverAborted()),
    )
    await eventually('snapshot data arrives', () => received.chunks.length > 0)
    await b.transport[Symbol.asyncDispose]()
    await rejected
    await eventually('the chunks failed', () => received.ended === 'failed')
    await eventually('the source was released', () => source.released)
  })

  test('closing the transport aborts snapshot transfers', async (cluster) => {
    const { a, b } = cluster
    const received = collect(b)
    const source = endless()
    const rejected = rejection(
      'sending',
      a.transport.sendSnapshot(snapshotMessage(), fromStart(source), neverAborted()),
    )
    await eventually('snapshot data arrives', () => received.chunks.length > 0)
    await a.transport[Symbol.asyncDispose]()
    await rejected
    await eventually('the chunks failed', () => received.ended === 'failed')
    const late = a.transport.sendSnapshot(snapshotMessage(), fromStart(each([])), neverAborted())
    await rejection('sending after disposal', late)
  })
}

function concurrencyTests(test: ClusterTest): void {
  test('messages are delivered during a snapshot transfer', async (cluster) => {
    const received = collect(cluster.b)
    const gate = latch()
    const sending = cluster.a.transport.sendSnapshot(
      snapshotMessage(),
      fromStart(pausedUntil(gate.opened)),
      neverAborted(),
    )
    await eventually('snapshot data arrives', () => received.chunks.length > 0)
    await echo(cluster)
    check(received.ended === null, 'the snapshot transfer ended prematurely')
    gate.open()
    await settled('sending', sending)
  })

  test('messages are delivered while a snapshot transfer is blocked by backpressure', async (cluster) => {
    const gate = latch()
    cluster.b.onSnapshot = async (_message, open) => {
      const { chunks } = await open(NOTHING)
      await gate.opened
      await readAll(chunks)
    }
    const source = tracked(Array.from({ length: 128 }, () => new Uint8Array(MIB)))
    const sending = cluster.a.transport.sendSnapshot(
      snapshotMessage(),
      fromStart(source),
      neverAborted(),
    )
    await stable(() => source.bytesRead)
    check(source.bytesRead < 128 * MIB, 'the source was drained although the peer was not reading')
    await echo(cluster)
    gate.open()
    await settled('sending', sending)
    check(source.bytesRead === 128 * MIB, 'snapshot data is missing')
  })
}

/** Sends a hundred messages in both directions. */
async function echo({ a, b }: Cluster): Promise<void> {
  const there = b.received.length
  const back = a.received.length
  a.count('b', 1, 100)
  b.count('a', 1, 100)
  await eventually(
    'messages arrive in both directions',
    () => b.received.length === there + 100 && a.received.length === back + 100,
  )
}

/** Waits until the measured value stops changing. */
async function stable(measure: () => number): Promise<void> {
  let last = -1
  for (let beats = 0; beats < 20; beats++) {
    if (measure() !== last) beats = 0
    last = measure()
    await pause()
  }
}
