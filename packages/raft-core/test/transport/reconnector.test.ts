import { describe, expect, test } from 'vitest'
import type { TransportEvent } from '../../src/logging/trace.ts'
import type { Environment } from '../../src/platform/environment.ts'
import { type PeerReports, Reconnector } from '../../src/transport/reconnector.ts'

/** Simulated time, which the test advances. */
class Time implements Environment {
  #now = 0
  #scheduled: (() => void)[] = []
  readonly waits: { readonly at: number; readonly beat: () => void }[] = []

  now(): number {
    return this.#now
  }

  random(): number {
    return 1
  }

  schedule(turn: () => void): void {
    this.#scheduled.push(turn)
  }

  every(intervalMs: number, beat: () => void): () => void {
    const wait = { at: this.#now + intervalMs, beat }
    this.waits.push(wait)
    return () => this.waits.splice(this.waits.indexOf(wait), 1)
  }

  turn(): void {
    for (const run of this.#scheduled.splice(0)) run()
  }

  pass(timeMs: number): void {
    this.#now += timeMs
    for (const { beat } of this.waits.filter(({ at }) => at <= this.#now)) beat()
  }
}

function start(
  address: string,
  call: (address: string) => void = () => {},
  reports: Partial<PeerReports> = {},
) {
  const time = new Time()
  const called: string[] = []
  const lost: string[] = []
  const events: TransportEvent[] = []
  const reconnector = new Reconnector({
    peer: 'b',
    address,
    options: { minReconnectMs: 50, maxReconnectMs: 400, trace: (event) => events.push(event) },
    call(each) {
      called.push(each)
      call(each)
    },
    onLost: (peer) => lost.push(peer),
    environment: time,
    ...reports,
  })
  reconnector.open()
  return { reconnector, time, called, lost, events }
}

describe('reconnection', () => {
  test('tries each address in order, then backs off', () => {
    const { reconnector, time, called } = start('b:1,b:2')
    reconnector.failed(new Error('nobody there'))
    expect(called).toEqual(['b:1', 'b:2'])
    reconnector.failed(new Error('nobody there'))
    time.pass(49)
    expect(called).toEqual(['b:1', 'b:2'])
    time.pass(1)
    expect(called).toEqual(['b:1', 'b:2', 'b:1'])
  })

  test('backs off exponentially, and resets after a successful connection', () => {
    const { reconnector, time } = start('b:1')
    const waitedFor = (): number[] => time.waits.map(({ at }) => at - time.now())
    for (const wait of [50, 100, 200, 400, 400]) {
      reconnector.failed('nobody there')
      expect(waitedFor()).toEqual([wait])
      time.pass(wait)
    }
    reconnector.connected()
    reconnector.ended('it hung up')
    expect(waitedFor()).toEqual([50])
  })

  test('retries the same address with backoff after the peer disconnects', () => {
    const { reconnector, time, called } = start('b:1,b:2')
    reconnector.failed('nobody there')
    reconnector.connected()
    reconnector.ended('it hung up')
    expect(called).toEqual(['b:1', 'b:2'])
    expect(reconnector.addresses()).toEqual(['b:2', 'b:1'])
    time.pass(50)
    expect(called).toEqual(['b:1', 'b:2', 'b:2'])
  })

  test('tries every address again without a delay after a successful connection', () => {
    const { reconnector, called } = start('b:1,b:2')
    reconnector.failed('nobody there')
    reconnector.connected()
    reconnector.ended('it hung up')
    reconnector.hurry()
    reconnector.failed('nobody there')
    expect(called).toEqual(['b:1', 'b:2', 'b:2', 'b:1'])
  })

  test('hurry() skips the backoff delay and reconnects immediately', () => {
    const { reconnector, time, called } = start('b:1')
    reconnector.hurry()
    expect(called).toHaveLength(1)
    reconnector.failed('nobody there')
    reconnector.hurry()
    expect(called).toHaveLength(2)
    time.pass(1_000)
    expect(called).toHaveLength(2)
  })

  test('stops reconnecting after close()', () => {
    const { reconnector, time, called, events } = start('b:1')
    reconnector.failed('nobody there')
    reconnector.close()
    reconnector.hurry()
    reconnector.failed('closed')
    reconnector.ended('closed')
    time.pass(1_000)
    expect(called).toHaveLength(1)
    expect(events).toHaveLength(1)
  })
})

test('a peer is reported as up when a connection is established', () => {
  const up: string[] = []
  const { reconnector } = start('b:1', () => {}, { onUp: (peer) => up.push(peer) })
  expect(up).toEqual([])
  reconnector.connected()
  expect(up).toEqual(['b'])
})

test('a peer counts as connected only until its connection closes', () => {
  const { reconnector } = start('b:1')
  reconnector.connected()
  expect(reconnector.isConnected).toBe(true)
  reconnector.ended('it hung up')
  expect(reconnector.isConnected).toBe(false)
})

describe('peer-down detection', () => {
  const refused = new Error('connect ECONNREFUSED 127.0.0.1:1')

  /** Creates a reconnector whose connection just closed. */
  function ended(address: string, isHeard = () => false) {
    const down: string[] = []
    const started = start(address, () => {}, { onDown: (peer) => down.push(peer), isHeard })
    started.reconnector.connected()
    started.reconnector.ended('it hung up')
    return { ...started, down }
  }

  test.each([
    refused,
    new Error('connect ENOENT /run/b'),
    new AggregateError([new Error('connect EADDRNOTAVAIL ::1:1'), refused]),
  ])('reports the peer as down immediately after %s', (error) => {
    const { reconnector, called, down } = ended('b:1')
    expect([called.length, down]).toEqual([2, []])
    reconnector.failed(error)
    expect([called.length, down]).toEqual([2, ['b']])
  })

  test('reports a peer as down only if all its addresses refuse the connection', () => {
    const { reconnector, down } = ended('b:1,b:2')
    for (const error of ['handshake timeout', refused, refused]) reconnector.failed(error)
    expect(down).toEqual([])
    reconnector.failed(refused)
    expect(down).toEqual(['b'])
  })

  test('does not report a peer as down if one IP address refuses and another times out', () => {
    const { reconnector, down } = ended('b:1')
    reconnector.failed(new AggregateError([new Error('connect ETIMEDOUT 10.0.0.2:1'), refused]))
    expect(down).toEqual([])
  })

  test('does not report a peer as down if it still has an inbound connection', () => {
    let isHeard = true
    const { reconnector, down } = ended('b:1', () => isHeard)
    reconnector.failed(refused)
    expect(down).toEqual([])
    isHeard = false
    reconnector.hurry()
    reconnector.failed(refused)
    expect(down).toEqual(['b'])
  })

  test.each(['read ECONNRESET', 'certificate has expired', 'connect EHOSTUNREACH'])(
    'does not report the peer as down after the error "%s"',
    (why) => {
      const { reconnector, time, called, down } = ended('b:1')
      for (let attempt = 0; attempt < 3; attempt++) reconnector.failed(why)
      expect([called.length, time.waits.length, down]).toEqual([4, 1, []])
    },
  )

  test('reports the peer as down after it closes three connections in a row without sending data', () => {
    const { reconnector, called, down } = ended('b:1')
    for (let attempt = 0; attempt < 2; attempt++) reconnector.hungUp('closed')
    expect([called.length, down]).toEqual([4, []])
    reconnector.hungUp('closed')
    expect(down).toEqual(['b'])
  })

  test.each(['connected', 'failed'] as const)(
    'a call to %s() resets the count of consecutive dropped connections',
    (sign) => {
      const { reconnector, down } = ended('b:1')
      for (let attempt = 0; attempt < 2; attempt++) reconnector.hungUp('closed')
      reconnector[sign]('refused: wrong cluster')
      for (let attempt = 0; attempt < 2; attempt++) reconnector.hungUp('closed')
      expect(down).toEqual([])
    },
  )

  test('reports the peer as down when its handshake shows that it restarted', () => {
    const { reconnector, down } = ended('b:1')
    for (const incarnation of ['x', 'x']) reconnector.greeted(incarnation)
    expect(down).toEqual([])
    reconnector.greeted('y')
    expect(down).toEqual(['b'])
  })

  test('does not report a crash or restart while the peer is still connected', () => {
    const { reconnector, down } = ended('b:1', () => true)
    for (const incarnation of ['x', 'y', 'z']) {
      reconnector.hungUp('closed')
      reconnector.greeted(incarnation)
    }
    expect(down).toEqual([])
  })

  test('backs off if the peer keeps closing the connection', () => {
    const { reconnector, called } = ended('b:1')
    reconnector.connected()
    reconnector.ended('it hung up')
    expect(called).toHaveLength(2)
  })

  test('reconnects immediately again if the connection has lasted for maxReconnectMs', () => {
    const { reconnector, time, called } = ended('b:1')
    reconnector.connected()
    time.pass(400)
    reconnector.ended('it hung up')
    expect(called).toHaveLength(3)
  })
})

describe('tracing', () => {
  const unreachable = { type: 'peer-unreachable', peer: 'b' }

  test('emits one trace event for repeated identical connection errors', () => {
    const { reconnector, time, events } = start('b:1')
    const fail = (why: string): void => {
      reconnector.failed(why)
      time.pass(400)
    }
    fail('nobody there')
    fail('nobody there')
    fail('it is of another cluster')
    reconnector.connected()
    reconnector.ended('it hung up')
    expect(events).toEqual([
      { ...unreachable, address: 'b:1', why: 'nobody there' },
      { ...unreachable, address: 'b:1', why: 'it is of another cluster' },
      { type: 'peer-connected', peer: 'b', address: 'b:1' },
      { ...unreachable, address: 'b:1', why: 'it hung up' },
    ])
  })

  test('traces the same connection error again after a successful connection', () => {
    const { reconnector, events } = start('b:1')
    for (let outage = 0; outage < 2; outage++) {
      reconnector.connected()
      reconnector.ended('it hung up')
    }
    expect(events.filter(({ type }) => type === 'peer-unreachable')).toHaveLength(2)
  })

  test('reports why an address is invalid', () => {
    const { reconnector, events, called } = start('nonsense,b:1', (address) => {
      if (address === 'nonsense') throw new Error('it is no address')
    })
    expect(called).toEqual(['nonsense', 'b:1'])
    reconnector.failed('nobody there')
    const why = 'b:1: nobody there; nonsense: it is no address'
    expect(events).toEqual([{ ...unreachable, address: 'nonsense,b:1', why }])
  })

  test('emits one trace event for repeated oversized messages', () => {
    const { reconnector, events } = start('b:1')
    reconnector.refused('it is too large')
    reconnector.refused('it is too large')
    expect(events).toEqual([{ type: 'message-refused', peer: 'b', why: 'it is too large' }])
  })

  test('calls onLost asynchronously and at most once every 100 ms', () => {
    const { reconnector, time, lost } = start('b:1')
    reconnector.lost()
    expect(lost).toEqual([])
    reconnector.lost()
    time.turn()
    expect(lost).toEqual(['b'])
    time.pass(99)
    reconnector.lost()
    time.turn()
    expect(lost).toEqual(['b'])
    time.pass(1)
    reconnector.lost()
    time.turn()
    expect(lost).toEqual(['b', 'b'])
  })
})
