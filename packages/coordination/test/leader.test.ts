/** Tests observeLeader, and the documented interoperability with the etcd3 package. */
import { once } from 'node:events'
import { type EmbeddedServer, startServer } from '@coracle/etcd-api'
import { ClientError, Code, type EtcdClient } from '@coracle/etcd-client'
import { until } from '@coracle/tooling-test-support'
import { Etcd3 } from 'etcd3'
import { LONG } from '@coracle/tooling-vitest/long'
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { coordination, observeLeader, type ObserveOptions } from '../src/index.ts'

let server: EmbeddedServer
let etcd: EtcdClient

beforeAll(async () => {
  server = await startServer({ listen: ['127.0.0.1:0'] })
  etcd = server.client
})
beforeEach(() => server.reset())
afterAll(() => server.close())

/**
 * Starts observing an election. Each call to the returned function waits for the next leader and
 * returns its value. The result is null if there is no leader, or undefined if observation has
 * stopped.
 */
function observe(client: EtcdClient, options?: ObserveOptions) {
  const leaders = observeLeader(client, 'a', options)[Symbol.asyncIterator]()
  return async () => {
    const { value } = await leaders.next()
    return value && value.value
  }
}

describe('observeLeader', () => {
  test('yields the current leader and every leader change', async () => {
    const next = observe(etcd)
    expect(await next()).toBeNull()
    const [first] = await Promise.all([next(), etcd.put('a/2', 'first')])
    expect(first).toBe('first')
    const changed = next()
    await etcd.put('a/1', 'second')
    await etcd.put('a/2', 'first')
    await etcd.put('a/2', 'moved')
    expect(await changed).toBe('moved')
    await etcd.delete('a/2')
    expect(await next()).toBe('second')
    await etcd.delete('a/1')
    expect(await next()).toBeNull()
  })

  test('resumes after a compaction and an outage', async () => {
    const down = new ClientError({ code: Code.UNAVAILABLE, message: 'down' })
    let reads = 0
    const range: EtcdClient['range'] = (...call) =>
      reads++ === 1 ? Promise.reject(down) : etcd.range(...call)
    const next = observe({ ...etcd, range })
    await next()
    await etcd.put('a/1', 'leader')
    await etcd.compact((await etcd.put('other', '')).revision)
    expect(await next()).toBe('leader')
  })

  test('stops iterating after an abort or a permanent error', async () => {
    const stop = new AbortController()
    const next = observe(etcd, { signal: stop.signal })
    await next()
    const waiting = next()
    stop.abort()
    expect([await waiting, await observe(etcd, { signal: stop.signal })()]).toEqual([
      undefined,
      undefined,
    ])
    const denied = new ClientError({ code: Code.PERMISSION_DENIED, message: 'denied' })
    await expect(observe({ ...etcd, range: () => Promise.reject(denied) })()).rejects.toBe(denied)
  })
})

describe('interoperability with the etcd3 package', () => {
  function connectOld(): Etcd3 {
    const old = new Etcd3({ hosts: `http://${server.addresses[0]}` })
    onTestFinished(() => old.close())
    return old
  }

  test('an etcd3 lock does not block a Coracle lock with the same name', LONG, async () => {
    const old = connectOld()
    const { lock, tryLock } = coordination(etcd)
    expect(await old.lock('a').do(() => tryLock('a', () => {}))).toMatchObject({ acquired: true })
    expect(await lock('a', () => old.lock('a').do(() => 'both'))).toBe('both')
  })

  test('etcd3 and Coracle clients can take part in the same election', LONG, async () => {
    const election = connectOld().election('a')
    const next = observe(etcd, { prefix: 'election/' })
    const first = await election.campaign('old').wait()
    const seen = [await next()]
    const { lead } = coordination(etcd, { prefix: 'election/' })
    const leading = lead('a', { value: 'new' }, async ({ held, key }) => {
      seen.push(await election.leader())
      await etcd.txn({ compare: [held], success: [{ put: key, value: 'moved', keepLease: true }] })
      const waiting = election.campaign('old again')
      await once(waiting, '_isWaiting')
      seen.push(await election.leader())
      return waiting.resign()
    })
    await until(
      'both campaign',
      async () => (await etcd.range({ prefix: 'election/' })).count === 2 || null,
    )
    await first.resign()
    await leading
    expect(seen).toEqual(['old', 'new', 'moved'])
  })
})
