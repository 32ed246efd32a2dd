/** Tests the agent against a mock bucket that forbids overwrites. */
import { buffer } from 'node:stream/consumers'
import { eventually, until } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { markShared } from '../src/archive/heartbeat.ts'
import { openArchive } from '../src/archive/open.ts'
import { listBackups, openBackup } from '../src/index.ts'
import { startMock, STATIC_KEYS } from './store-support.ts'
import { expectRestorable, fetchStatus, NEVER, newBackedUp } from './support.ts'

const ADDRESS = 's3://bucket'

async function newImmutableBucket() {
  const objects = new Map<string, Buffer>()
  const faults = {
    lostResponses: 0,
    isReadOnly: false,
    overwrite: { status: 403, code: 'AccessDenied' },
  }
  const formatListing = (query: URLSearchParams): string => {
    const entries = [...objects.keys()]
      .filter(
        (name) =>
          name.startsWith(query.get('prefix') ?? '') && name > (query.get('start-after') ?? ''),
      )
      .sort()
      .map((name) =>
        query.has('delimiter') && name.includes('/')
          ? `<CommonPrefixes><Prefix>${name.split('/')[0]}/</Prefix></CommonPrefixes>`
          : `<Contents><Key>${name}</Key><Size>${objects.get(name)!.length}</Size></Contents>`,
      )
    return `<ListBucketResult>${[...new Set(entries)].join('')}</ListBucketResult>`
  }
  const AWS_ENDPOINT_URL = await startMock(async (request, response) => {
    const { pathname, searchParams } = new URL(request.url!, 'http://localhost')
    const name = pathname.slice('/bucket/'.length)
    const reject = (status: number, code: string) =>
      response.writeHead(status).end(`<Error><Code>${code}</Code></Error>`)
    if (name === '') return response.end(formatListing(searchParams))
    if (request.method === 'GET')
      return objects.has(name) ? response.end(objects.get(name)) : reject(404, 'NoSuchKey')
    const body = await buffer(request).catch(() => null)
    if (objects.has(name)) return reject(faults.overwrite.status, faults.overwrite.code)
    if (body === null || faults.isReadOnly) return reject(403, 'AccessDenied')
    objects.set(name, body)
    return faults.lostResponses-- > 0 ? response.destroy() : response.end()
  })
  return { objects, faults, env: { ...STATIC_KEYS, AWS_ENDPOINT_URL } }
}

test('an upload whose response was lost does not stop the backup', async () => {
  const { faults, env } = await newImmutableBucket()
  faults.lostResponses = Infinity
  const { client } = await newBackedUp({ to: ADDRESS, env })
  await expectRestorable(client, { from: ADDRESS, env })
})

test('a rejected upload fails if the stored file is different or corrupt', async () => {
  const { objects, env } = await newImmutableBucket()
  using archive = await openArchive(ADDRESS, { env })
  const metadata = { timeline: 't', kind: 'changes', after: 1, revision: 2, time: 0 } as const
  const write = (usersMark: string) =>
    archive.write(metadata, { header: { usersMark } as never, body: [] }, NEVER)
  const file = await write('a')
  expect(await write('a')).toEqual(file)
  await expect(write('b')).rejects.toThrow('AccessDenied')
  objects.set(file.name, objects.get(file.name)!.subarray(0, -1))
  await expect(write('a')).rejects.toThrow('AccessDenied')
})

test('an idle backup stays current without an alert, until new files are rejected too', async () => {
  const { faults, env } = await newImmutableBucket()
  const { client, agent } = await newBackedUp({ to: ADDRESS, env, verifyIntervalMs: 500 })
  await agent.logged('backup-immutable')
  const at = new Date()
  await eventually(async () => {
    await using state = await openBackup({ from: ADDRESS, env, at })
    expect(state.warnings).toEqual([])
  })
  const { problem, warnings } = (await fetchStatus(client))!
  expect([problem, warnings]).toEqual([null, undefined])
  faults.isReadOnly = true
  await until(async () => (await fetchStatus(client))!.problem?.includes('AccessDenied') === true)
  faults.isReadOnly = false
  expect(agent.events.filter(({ type }) => type === 'backup-immutable')).toHaveLength(1)
})

test.each([
  { status: 400, code: 'RequestTimeout' },
  { status: 400, code: 'ExpiredToken' },
  { status: 403, code: 'RequestTimeTooSkewed' },
])('$code is not reported as a ban on overwrites', async (overwrite) => {
  const { faults, env } = await newImmutableBucket()
  faults.overwrite = overwrite
  const { agent } = await newBackedUp({ to: ADDRESS, env, verifyIntervalMs: 50 })
  const event = await until(
    'the error is logged',
    () => agent.events.find(({ message }) => message.includes(overwrite.code)) ?? null,
  )
  expect(event.type).not.toBe('backup-immutable')
  faults.overwrite = { status: 403, code: 'AccessDenied' }
})

test('a standby can probe the bucket repeatedly, unless it is read-only', async () => {
  const { faults, env } = await newImmutableBucket()
  await newBackedUp({ to: ADDRESS, env })
  using archive = await openArchive(ADDRESS, { env })
  await archive.probe(NEVER)
  await archive.probe(NEVER)
  expect((await listBackups({ from: ADDRESS, env })).problems).toEqual([])
  faults.isReadOnly = true
  await expect(archive.probe(NEVER)).rejects.toThrow('AccessDenied')
  faults.isReadOnly = false
})

test('an agent leaves a timeline that another cluster has marked as shared', async () => {
  const { env } = await newImmutableBucket()
  const { client } = await newBackedUp({ to: ADDRESS, env, verifyIntervalMs: 500 })
  const timeline = (await fetchStatus(client))!.timeline!
  using archive = await openArchive(ADDRESS, { env })
  await markShared(archive, { timeline, header: {} as never }, NEVER)
  await until(async () => (await fetchStatus(client))!.timeline !== timeline)
})
