import { virtualWorld } from '@coracle/test-clock'
import { expect, test } from 'vitest'
import { register } from '../src/index.ts'
import { startStores } from './kv-stores.ts'

const sleep = (ms: number): Promise<void> => virtualWorld().clock.sleep(ms)
const KEY = 'instances/a'

/** Registers the key on the first of three members. `read` uses another member. */
async function startRegistered() {
  const { network, stores } = await startStores()
  const stop = new AbortController()
  const errors: string[] = []
  const onError = ({ message }: Error): void => void errors.push(message)
  const registered = register(stores[0], KEY, 'address', { ttl: 3, signal: stop.signal, onError })
  const outcome = registered.catch((error: unknown) => error)
  await sleep(4_000)
  const read = () => stores[1].get(KEY)
  return { network, stores, stop, errors, outcome, read }
}

test('a registered key outlives its TTL, and is deleted when the signal aborts', async () => {
  const { stop, errors, outcome, read } = await startRegistered()
  await sleep(12_000)
  expect(await read()).toMatchObject({ text: 'address', version: 1 })
  stop.abort()
  expect(await outcome).toBeUndefined()
  expect(await read()).toBeNull()
  expect(errors).toEqual([])
})

test('a key expires during a partition, and is registered again afterwards', async () => {
  const { network, errors, read } = await startRegistered()
  network.partition(['a'], ['b', 'c'])
  await sleep(12_000)
  expect(await read()).toBeNull()
  network.heal()
  await sleep(12_000)
  expect(await read()).toMatchObject({ text: 'address' })
  expect(errors).toEqual([expect.stringContaining('instances/a: the lease was lost')])
})

test('a key is registered again after it is deleted, or its lease is revoked', async () => {
  const { stores, read } = await startRegistered()
  await stores[1].delete(KEY)
  await sleep(1_000)
  const { lease } = (await read())!
  await stores[1].leases.revoke(lease)
  await sleep(1_000)
  expect((await read())!.lease).not.toBe(lease)
})

test('an outage delays the end of a registration by at most one second', async () => {
  const { network, stop, outcome } = await startRegistered()
  network.partition(['a'], ['b', 'c'])
  const { environment } = virtualWorld()
  const startMs = environment.now()
  stop.abort()
  expect(await outcome).toBeUndefined()
  expect(environment.now() - startMs).toBeLessThan(1_500)
})

test('register rejects when its store closes', async () => {
  const { stores, outcome, errors } = await startRegistered()
  await stores[0].close()
  expect(await outcome).toMatchObject({ code: 'STOPPED' })
  expect(errors).toEqual([])
})

test('register rejects invalid arguments', async () => {
  const [kv] = (await startStores()).stores
  await expect(register(kv, '', '')).rejects.toThrow('key must not be empty')
  await expect(register(kv, KEY, 1 as never)).rejects.toThrow(TypeError)
  await expect(register(kv, KEY, '', { ttl: 0 })).rejects.toThrow(RangeError)
  await expect(register(kv, KEY, '', { tll: 1 } as object)).rejects.toThrow('unknown option tll')
})
