import dns from 'node:dns'
import { isIP } from 'node:net'
import { until } from '@coracle/tooling-test-support'
import { certify } from '@coracle/tooling-test-support/certificates'
import { expect, onTestFinished, test, vi } from 'vitest'
import type { StartNode, TestNode } from './nodes.ts'

type Respond = (error: Error | null, addresses?: dns.LookupAddress[]) => void

const LOOPBACK = [{ address: '127.0.0.1', family: 4 }]
const EAGER = { minReconnectMs: 5, maxReconnectMs: 10 }

/** Passes the lookups of `name` to `resolve`. */
function interceptLookups(name: string, resolve: (respond: Respond) => void): void {
  const original = dns.lookup as (...parameters: unknown[]) => void
  const lookup = vi
    .spyOn(dns, 'lookup')
    .mockImplementation(((host: string, ...rest: [object, Respond]) =>
      host === name ? resolve(rest[1]) : original(host, ...rest)) as never)
  onTestFinished(() => lookup.mockRestore())
}

function count({ events }: TestNode, type: 'peer-connected' | 'peer-unreachable'): number {
  return events.filter((event) => event.type === type).length
}

export function testHostNames(startNode: StartNode): void {
  test('attempts that time out share one lookup, and its late result is used', async () => {
    const lookups: Respond[] = []
    interceptLookups('slow.test', (respond) => lookups.push(respond))
    const b = await startNode('b')
    const peers = [{ id: 'b', address: `slow.test:${b.port}` }]
    for (const id of ['a', 'c']) {
      const impatient = await startNode(id, { ...EAGER, handshakeTimeoutMs: 10 })
      impatient.transport.setPeers(peers)
      await until(() => count(impatient, 'peer-unreachable') > 0)
    }
    expect(lookups).toHaveLength(1)
    lookups[0]?.(null, LOOPBACK)
    const patient = await startNode('d')
    patient.transport.setPeers(peers)
    await until(() => count(patient, 'peer-connected') > 0)
  })

  test.each([
    ['first', ['127.0.0.1', '::1']],
    ['last', ['::1', '127.0.0.1']],
  ])('connects if only the %s address of a host has a listener', async (position, addresses) => {
    const found = addresses.map((address) => ({ address, family: isIP(address) }))
    interceptLookups(`${position}.test`, (respond) => respond(null, found))
    const [a, b] = [await startNode('a'), await startNode('b')]
    a.transport.setPeers([{ id: 'b', address: `${position}.test:${b.port}` }])
    await until(() => a.events.length > 0)
    expect(a.events[0]).toMatchObject({ type: 'peer-connected' })
  })

  test.each([
    ['outage.test', 'peer-connected'],
    ['only-its-address.test', 'peer-unreachable'],
  ] as const)('in a DNS outage, a certificate for %s leads to %s', async (certified, expected) => {
    let isDown = false
    const outage = Object.assign(new Error('no response'), { code: 'EAI_AGAIN' })
    interceptLookups('outage.test', (respond) => respond(isDown ? outage : null, LOOPBACK))
    const identity = certify(certified, '127.0.0.1')
    const options = { tls: { ...identity, ca: identity.cert } }
    const b = await startNode('b', options)
    for (const id of ['a', 'c']) {
      const node = await startNode(id, options)
      node.transport.setPeers([{ id: 'b', address: `outage.test:${b.port}` }])
      await until(() => node.events.some(({ type }) => type.startsWith('peer-')))
      expect(node.events.find(({ type }) => type.startsWith('peer-'))?.type).toBe(expected)
      isDown = true
    }
  })
}
