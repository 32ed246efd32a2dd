import { randomBytes } from 'node:crypto'
import { buffer } from 'node:stream/consumers'
import { inspect } from 'node:util'
import { type Bucket, type BucketFault, startBucket } from '@coracle/tooling-processes'
import { isInstalled, until } from '@coracle/tooling-test-support'
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { inParallel } from '../src/base/tasks.ts'
import { verifyBackups } from '../src/index.ts'
import { resolveS3 } from '../src/store/s3-settings.ts'
import { s3Store } from '../src/store/s3.ts'
import type { Store } from '../src/store/store.ts'
import { list } from './store-support.ts'
import {
  fetchPairs,
  fetchStatus,
  listPairs,
  NEVER,
  newBackedUp,
  restore,
  saved,
  untilIdle,
} from './support.ts'

describe.runIf(isInstalled('weed'))('with SeaweedFS', () => {
  let bucket: Bucket
  beforeAll(async () => void (bucket = await startBucket()))
  afterEach(() => void (bucket.fault = () => null))
  afterAll(() => bucket[Symbol.asyncDispose]())

  async function open(
    path: string,
    { idleTimeoutMs = 60_000, variables = {} } = {},
  ): Promise<Store> {
    const settings = resolveS3(`${bucket.address}/${path}`, { ...bucket.variables, ...variables })
    const store = await s3Store(settings, idleTimeoutMs)
    onTestFinished(() => store[Symbol.dispose]())
    return store
  }

  /**
   * Injects one fault into each upcoming request. Faults are removed from the returned array as
   * they are used.
   */
  function inject(...faults: (BucketFault | null)[]): readonly unknown[] {
    bucket.fault = () => faults.shift() ?? null
    return faults
  }

  test('a listing includes all pages and excludes sibling prefixes', async () => {
    const [store, neighbour] = [await open('a b/ü'), await open('a b/ü2')]
    const names = Array.from({ length: 1_003 }, (_, at) => `t/${String(at).padStart(4, '0')}`)
    await inParallel(names, (name) => store.write(name, [], NEVER))
    await neighbour.write('t/x', [], NEVER)
    await store.remove('t/1002', NEVER)
    expect((await list(store)).map(({ name }) => name)).toEqual(names.slice(0, -1))
    expect(await list(store, { after: 't/1000' })).toEqual([{ name: 't/1001', bytes: 0 }])
    await expect(buffer(store.read('t/1002', NEVER))).rejects.toMatchObject({ code: 'DAMAGED' })
  })

  test('uploads and downloads a large file despite network faults', async () => {
    const [store, content] = [await open('parts'), randomBytes(9 << 20)]
    const left = inject('fail', null, 'lose', null, 'fail', null, 'lose')
    expect(await store.write('t/large', [content], NEVER)).toBe(content.length)
    expect(left).toEqual([])
    inject('cut', 'fail', 'cut', 'cut', 'cut', 'cut')
    expect((await buffer(store.read('t/large', NEVER))).equals(content)).toBe(true)
  })

  test('retries a stalled request', async () => {
    const content = randomBytes(100_000)
    await (await open('silent')).write('t/file', [content], NEVER)
    const store = await open('silent', { idleTimeoutMs: 500 })
    inject('hang', 'stall')
    expect((await buffer(store.read('t/file', NEVER))).equals(content)).toBe(true)
    inject('stall')
    await list(store).catch((error) => expect(error).toMatchObject({ code: 'UNAVAILABLE' }))
  })

  test('aborts a multipart upload if its source fails', async () => {
    const store = await open('broken')
    function* chunks(): Generator<Uint8Array> {
      yield Buffer.alloc(9 << 20)
      throw new Error('the source has failed')
    }
    await expect(store.write('t/file', chunks(), NEVER)).rejects.toThrow('the source has failed')
    expect(bucket.requests.at(-1)).toMatch(/^DELETE .*uploadId/)
    expect(await list(store)).toEqual([])
  })

  test('an authentication error does not leak credentials', async () => {
    const variables = { AWS_SECRET_ACCESS_KEY: 'hush-secret', AWS_SESSION_TOKEN: 'hush-token' }
    const error = await list(await open('refused', { variables })).catch((each) => each)
    expect(error).toMatchObject({ code: 'UNAVAILABLE' })
    expect(inspect(error, { depth: 9 })).not.toMatch(/hush|of-the-test/)
  })

  test('an agent recovers from an S3 outage', async () => {
    const [from, env] = [`${bucket.address}/runner`, bucket.variables]
    const { client, agent } = await newBackedUp({ to: from, env, verifyIntervalMs: 60_000 })
    bucket.fault = () => 'lose'
    const { revision } = await client.put('during', '')
    await until(
      'the problem is reported',
      async () => (await fetchStatus(client))?.problem !== null,
    )
    bucket.fault = () => null
    await saved(client)
    await untilIdle(client, () => bucket.requests.length)
    expect(listPairs(await restore({ from, env, revision }))).toEqual(
      await fetchPairs(client, revision),
    )
    expect((await verifyBackups({ from, env })).problems).toEqual([])
    bucket.fault = () => 'hang'
    await client.put('unsaved', '')
    await agent.close()
    expect(agent.events.at(-1)?.message).toContain('closed before saving all changes')
  })
})
