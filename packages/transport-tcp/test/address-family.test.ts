import dns from 'node:dns'
import { until } from '@coracle/tooling-test-support'
import { certify } from '@coracle/tooling-test-support/certificates'
import { expect, onTestFinished, test, vi } from 'vitest'
import { startNode } from './nodes.ts'

const V4 = { address: '127.0.0.1', family: 4 }
const V6 = { address: '::1', family: 6 }

test.each([
  [4, [V6, V4], /peer-connected/],
  ['IPv4', [V6, V4], /peer-connected/],
  [6, [V4, V6], /peer-unreachable.*::1/],
  [6, [V4], /peer-unreachable.*family.test has no address of the family 6/],
])('tls.family %s selects among %j', async (family, found, expected) => {
  const identity = certify('family.test', '127.0.0.1')
  const tls = { ...identity, ca: identity.cert, checkServerIdentity: () => undefined }
  const b = await startNode('b', { tls })
  const a = await startNode('a', { tls: { ...tls, ...({ family } as object) } })
  const lookup = (_name: string, _options: object, respond: (...result: unknown[]) => void) =>
    respond(null, found)
  const spy = vi.spyOn(dns, 'lookup').mockImplementation(lookup as never)
  onTestFinished(() => spy.mockRestore())
  a.transport.setPeers([{ id: 'b', address: `family.test:${b.port}` }])
  await until(() => a.events.length > 0)
  const [event] = a.events
  expect(`${event?.type} ${Object.values(event ?? {}).join()}`).toMatch(expected)
})
