import { expect, test } from 'vitest'
import { START_OPTIONS } from '../src/node/node.ts'
import { resolveOptions } from '../src/options.ts'
import { NETWORK_OPTIONS, resolveNetworkOptions } from '../src/transport/options.ts'
import { inboundTls, mergeTls, outboundTls, type PeerTls } from '../src/transport/tls-options.ts'
import { voters } from './support/messages.ts'
import { watchOutcome, World } from './support/world.ts'

function unset(names: readonly string[]): object {
  return Object.fromEntries(names.map((name) => [name, undefined]))
}

test('startNode uses the default for an undefined option, and reconfigure keeps the value', async () => {
  await using world = new World()
  const supplied = ['id', 'storage', 'stateMachine', 'transport', 'environment']
  const optional = unset(START_OPTIONS.filter((name) => !supplied.includes(name)))
  const { node } = await world.start('a', { ...optional, membership: voters('a'), keepEntries: 7 })
  const changed = node.reconfigure(unset(START_OPTIONS))
  await world.settle()
  expect(await changed).toEqual(resolveOptions({ keepEntries: 7 }))
})

test('reconfigure and TLS use inherited options', async () => {
  class Options {
    get keepEntries(): number {
      return 7
    }

    get ca(): string {
      return 'authority'
    }
  }
  await using world = await World.of(['a'])
  const changed = world.at('a').node.reconfigure(new Options())
  await world.settle()
  expect(await changed).toMatchObject({ keepEntries: 7 })
  const tls: PeerTls = new Options()
  for (const options of [inboundTls(tls), outboundTls(tls), mergeTls(tls, {}), mergeTls({}, tls)])
    expect(options).toMatchObject({ ca: 'authority' })
})

const TLS: Record<keyof PeerTls, unknown> = {
  key: 'key',
  cert: 'cert',
  pfx: 'pfx',
  ca: 'ca',
  crl: 'crl',
  requestCert: false,
  rejectUnauthorized: false,
  secureOptions: 1,
  servername: 'name',
  verifyCallerHost: true,
  checkCaller() {},
  checkServerIdentity() {},
  explain() {},
  whenCalling: { servername: 'other' },
}

test.each(Object.entries(TLS))('a renewal keeps and applies an inherited tls.%s', (name, value) => {
  const tls: PeerTls = Object.create({ [name]: value })
  expect([mergeTls(tls, {}), mergeTls({}, tls)]).toEqual([{ [name]: value }, { [name]: value }])
})

test('a read uses maxLagMs if atLeast is undefined', async () => {
  await using world = await World.of(['a'])
  const consistency = { atLeast: undefined, maxLagMs: 1_000 }
  const read = world.at('a').node.read({ consistency })
  watchOutcome(read)
  await world.settle()
  expect(await read).toBeGreaterThan(0)
})

test('a network transport uses the default for an undefined option', () => {
  const required = { id: 'a', cluster: 'test', listen: { host: 'localhost', port: 1 } }
  const listen = { ...unset(['path', 'secure']), ...required.listen }
  expect(resolveNetworkOptions({ ...unset(NETWORK_OPTIONS), ...required, listen })).toStrictEqual({
    ...resolveNetworkOptions(required),
    trace: expect.any(Function),
  })
})
