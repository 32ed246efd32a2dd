import { expect, test } from 'vitest'
import { ConnectionLimit, type InboundSocket } from '../../src/transport/connection-limit.ts'

interface LimitFixture {
  readonly limit: ConnectionLimit
  /** Remote ports of rejected connections. */
  readonly refused: number[]
  connect(remotePort: number, remoteAddress?: string): boolean
  disconnect(remotePort: number): void
}

function createFixture(maxConnections: number): LimitFixture {
  const refused: number[] = []
  const closing = new Map<number, () => void>()
  const limit = new ConnectionLimit({ maxConnections, trace() {} })
  return {
    limit,
    refused,
    connect(remotePort, remoteAddress = '::1') {
      const socket: InboundSocket = {
        ...(remoteAddress === 'local' ? {} : { remoteAddress, remotePort }),
        destroy: () => refused.push(remotePort),
        once: (_event, listener) => closing.set(remotePort, listener),
      }
      return limit.admit(socket)
    },
    disconnect: (remotePort) => closing.get(remotePort)?.(),
  }
}

test('evicts the oldest connection with an incomplete handshake when the limit is reached', () => {
  const { limit, refused, connect } = createFixture(3)
  for (const port of [1, 2, 3]) expect(connect(port)).toBe(true)
  limit.markIdentified({ remoteAddress: '::1', remotePort: 1 })
  expect([connect(4), connect(5)]).toEqual([true, true])
  expect(refused).toEqual([2, 3])
})

test('established and Unix socket connections are never evicted', () => {
  const { limit, refused, connect, disconnect } = createFixture(2)
  connect(1)
  limit.markIdentified({ remoteAddress: '::1', remotePort: 1 })
  connect(2, 'local')
  expect(connect(3)).toBe(false)
  expect(refused).toEqual([3])
  disconnect(2)
  expect(connect(4)).toBe(true)
  disconnect(1)
  expect(connect(5)).toBe(true)
  expect(refused).toEqual([3])
})

test('a connection that closes during its handshake frees its slot', () => {
  const { refused, connect, disconnect } = createFixture(2)
  connect(1)
  connect(2)
  disconnect(2)
  expect([connect(3), refused]).toEqual([true, []])
})
