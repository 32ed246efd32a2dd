import { expect, test } from 'vitest'
import { type EtcdClient, etcdClient } from '../src/index.ts'
import { scripted, settled } from './scripted.ts'

type Call = (etcd: EtcdClient) => unknown

const extra = (name: string): object => ({ [name]: 1 })
const LONG = Array.from({ length: 2_001 }, (_, at) => ({ put: `${at}`, value: '' }))

async function errorOf(call: Call): Promise<string> {
  const { etcd, calls } = scripted()
  const error = await settled((async () => await call(etcd))())
  expect(calls).toEqual([])
  return String(error)
}

test.each<[string, Call]>([
  ['held: pass the condition to txn', (etcd) => etcd.put('k', 'v', extra('held'))],
  ['Lease: did you mean lease?', (etcd) => etcd.put('k', 'v', extra('Lease'))],
  ['limit: expected prefix', (etcd) => etcd.delete({ prefix: 'k', ...extra('limit') })],
  ['limit: expected from, to', (etcd) => etcd.delete({ from: 'a', to: 'b', ...extra('limit') })],
  ['countOnly', (etcd) => etcd.delete({ prefix: 'k' }, extra('countOnly'))],
  ['limit', (etcd) => etcd.txn({ success: [{ delete: { prefix: 'k', ...extra('limit') } }] })],
  ['order', (etcd) => etcd.pages({ prefix: 'k' }, extra('order'))],
  ['revision: did you mean startRevision?', (etcd) => etcd.watch('k', extra('revision'))],
  [
    'comapre: did you mean compare?',
    (etcd) => etcd.txn({ success: LONG, ...extra('comapre') }, { async rest() {} } as object),
  ],
])('an unknown name is rejected before anything is sent: %s', async (message, call) => {
  const error = await errorOf(call)
  expect(error).toMatch(/^TypeError: .*unknown (option|property) /)
  expect(error).toContain(message)
})

const CUT = '😀'.slice(0, 1)

test.each<[string, Call]>([
  ['key', (etcd) => etcd.put(CUT, 'v')],
  ['key', (etcd) => etcd.get(CUT)],
  ['key', (etcd) => etcd.txn({ compare: [{ key: CUT, version: 0 }] })],
  ['prefix', (etcd) => etcd.delete({ prefix: CUT })],
  ['from', (etcd) => etcd.range({ from: CUT })],
  ['to', (etcd) => etcd.watch({ from: 'a', to: CUT })],
  ['namespace', () => etcdClient({ namespace: CUT })],
])('a lone surrogate in a %s is rejected (%#)', async (name, call) => {
  expect(await errorOf(call)).toBe(`RangeError: ${name} contains a lone surrogate`)
})

test('a key may contain a surrogate pair, and the options may be an AbortController', async () => {
  const { etcd, next } = scripted()
  const read = etcd.get('😀', new AbortController())
  await (await next()).answer({})
  expect(await read).toBeNull()
})

test('a mirror with a page size follows changes', async () => {
  const { etcd, next } = scripted()
  const starting = etcd.mirror('k', { pageSize: 1 })
  await (await next()).answer({})
  await using mirror = await starting
  expect(await next()).toMatchObject({ name: 'Watch' })
  expect(mirror.ended.aborted).toBe(false)
})

test("tls accepts Node's options, and no others", async () => {
  await using _ = etcdClient({ tls: { family: 4, requestCert: true } as object })
  expect(() => etcdClient({ tls: extra('CA') })).toThrow(
    new TypeError('tls: unknown option CA: did you mean ca?'),
  )
})
