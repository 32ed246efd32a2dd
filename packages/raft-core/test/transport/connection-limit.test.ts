import { expect, test } from 'vitest'
import { ConnectionLimit, type InboundSocket } from '../../src/transport/connection-limit.ts'

interface LimitFixture {
  readonly limit: ConnectionLimit
  /** Remote ports of rejected connections. */
  readonly refused: number[]
  come(remotePort: number, remoteAddress?: string): boolean
  leave(remotePort: number): void
}

function createFixture(maxConnections: number): LimitFixture {
  const refused: number[] = []
  const closing = new Map<number, () => void>()
  const limit = new ConnectionLimit({ maxConnections, trace() {} })
  return {
    limit,
    refused,
    come(remotePort, remoteAddress = '::1') {
      const socket: InboundSocket = {
        ...(remoteAddress === 'local' ? {} : { remoteAddress, remotePort }),
        destroy: () => refused.push(remotePort),
        once: (_event, listener) => closing.set(remotePort, listener),
      }
      return limit.admit(socket)
    },
    leave: (remotePort) => closing.get(remotePort)?.(),
  }
}

test('evicts the oldest connection with an incomplete handshake when the limit is reached', () => {
  const { limit, refused, come } = createFixture(3)
  for (const port of [1, 2, 3]) expect(come(port)).toBe(true)
  limit.markIdentified({ remoteAddress: '::1', remotePort: 1 })
  expect([come(4), come(5)]).toEqual([true, true])
  expect(refused).toEqual([2, 3])
})

test('established and Unix socket connections are never evicted', () => {
  const { limit, refused, come, leave } = createFixture(2)
  come(1)
  limit.markIdentified({ remoteAddress: '::1', remotePort: 1 })
  come(2, 'local')
  expect(come(3)).toBe(false)
  expect(refused).toEqual([3])
  leave(2)
  expect(come(4)).toBe(true)
  leave(1)
  expect(come(5)).toBe(true)
  expect(refused).toEqual([3])
})
