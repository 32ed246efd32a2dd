/** Wrappers that inject faults into one member's network. */
import { virtualWorld } from '@coracle/test-clock'
import type { Network } from '../src/index.ts'

/**
 * Simulates unreachable hosts: requests to unused addresses time out instead of failing
 * immediately.
 */
export const withBlackHoles = (network: Network): Network => ({
  attach(endpoint) {
    const port = network.attach(endpoint)
    const timeOut = async (reason: unknown): Promise<never> => {
      await virtualWorld().clock.sleep(endpoint.timeoutMs)
      throw reason
    }
    return { ...port, request: (address, text) => port.request(address, text).catch(timeOut) }
  },
})

/** Delays outgoing requests. The member still replies to incoming requests immediately. */
export const withDelay = (network: Network, delayMs: () => number): Network => ({
  attach(endpoint) {
    const port = network.attach(endpoint)
    return {
      ...port,
      async request(address, text) {
        await virtualWorld().clock.sleep(delayMs())
        return await port.request(address, text)
      },
    }
  },
})

/** Passes the reply to each outgoing request through `edit`. */
export const withReplies = (
  network: Network,
  edit: (reply: string, address: string) => string,
): Network => ({
  attach(endpoint) {
    const port = network.attach(endpoint)
    return {
      ...port,
      request: async (address, text) => edit(await port.request(address, text), address),
    }
  },
})

export const withDns = (network: Network, lookUp: () => string[] | Promise<string[]>): Network => ({
  attach: (endpoint) => ({ ...network.attach(endpoint), resolve: async () => await lookUp() }),
})

/** Requests to `hosts` time out, even if a member runs there. Incoming requests still arrive. */
export const withUnreachable = (network: Network, hosts: readonly string[]): Network =>
  withBlackHoles({
    attach(endpoint) {
      const port = network.attach(endpoint)
      return {
        ...port,
        request: (address, text) =>
          hosts.includes(address)
            ? Promise.reject(new Error('timed out'))
            : port.request(address, text),
      }
    },
  })
