import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { sharedTransport } from '@coracle/raft-core'
import { certify } from '@coracle/tooling-test-support/certificates'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { startTestNode, type TestNode, type TestOptions, vacantAddress } from './nodes.ts'

const own = certify('own', '127.0.0.1')
const tls = { ...own, ca: own.cert }
const listen = { host: '127.0.0.1', port: 0 }

export function testDuplicates(create: (options: TestOptions) => TestNode['transport']): void {
  function createCopy(options: Partial<TestOptions> = {}) {
    // The probe must not time out on a slow machine.
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'], shouldClearNativeTimers: true })
    const copy = create({ id: 'a', cluster: 'test', listen, ...options })
    onTestFinished(async () => {
      await copy[Symbol.asyncDispose]()
      vi.useRealTimers()
    })
    return copy
  }

  describe('isRunningAt', () => {
    test.each([
      ['the same node', {}, {}, true],
      ['the same node with TLS', { tls }, { tls }, true],
      ['another node', {}, { id: 'b' }, false],
      ['another cluster', {}, { cluster: 'staging' }, false],
    ])('recognizes %s', async (_, ofOriginal, ofCopy, expected) => {
      const { address } = await startTestNode(create, 'a', ofOriginal)
      expect(await createCopy(ofCopy).isRunningAt?.(address)).toBe(expected)
    })

    test('tries every address of a list, also for a group of a shared transport', async () => {
      const { address } = await startTestNode(create, 'a')
      const unusable = `invalid,${await vacantAddress()}`
      const network = sharedTransport(createCopy())
      await network.start()
      const group = network.group('room')
      expect(await group.isRunningAt?.(unusable)).toBe(false)
      expect(await group.isRunningAt?.(`${unusable},${address}`)).toBe(true)
    })

    test('does not take a started transport for its own duplicate', async () => {
      const { transport, address } = await startTestNode(create, 'a')
      expect(await transport.isRunningAt?.(address)).toBe(false)
    })

    test('closes its connection to an unresponsive listener', async () => {
      await using server = createServer().listen(listen)
      await once(server, 'listening')
      const { port } = server.address() as AddressInfo
      const result = createCopy().isRunningAt?.(`127.0.0.1:${port}`)
      const [socket] = await once(server, 'connection')
      const closed = new Promise((resolve) =>
        socket.resume().on('error', resolve).on('close', resolve),
      )
      vi.advanceTimersByTime(2_000)
      expect(await result).toBe(false)
      await closed
    })
  })
}
