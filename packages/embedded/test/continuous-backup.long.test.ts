import { join } from 'node:path'
import { listBackups } from '@coracle/backup'
import { BACKUP_KEYS } from '@coracle/etcd-protocol/internal'
import { eventually, freeAddresses, REAL_TICKS, until } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { type Embedded, recoverEmbedded, restoreEmbeddedAt, startEmbedded } from '../src/index.ts'
import { listKeys, newDirectory, start } from './support.ts'

/** Writes a key, waits until it is archived, and returns its revision. */
async function save(client: Embedded['client'], from: string, key: string): Promise<number> {
  const { revision } = await client.put(key, '')
  await eventually(async () => {
    const { timelines } = await listBackups({ from })
    expect(timelines.at(-1)?.spans[0]?.last.revision).toBeGreaterThanOrEqual(revision)
  })
  return revision
}

test('restoring to a revision starts a new timeline that references its parent', async () => {
  const [directory, from] = [await newDirectory(), await newDirectory()]
  const backup = { to: from, intervalMs: 20 }
  const first = await start({ location: join(directory, 'first'), backup })
  await save(first.client, from, 'begun')
  const revision = await save(first.client, from, 'wanted')
  const { revision: last } = await first.client.put('unwanted', '')
  await first.close()
  const location = join(directory, 'second')
  const { moment } = await restoreEmbeddedAt({ from, revision, location })
  expect(moment.revision).toBe(revision)
  await expect(restoreEmbeddedAt({ from, location })).rejects.toMatchObject({
    code: 'WRONG_STORAGE',
  })
  const second = await start({ location, backup })
  expect((await listKeys(second)).filter((key) => !key.startsWith('.'))).toEqual([
    'begun',
    'wanted',
  ])
  expect(await save(second.client, from, 'new')).toBeGreaterThan(last)
  expect((await listBackups({ from })).timelines).toMatchObject([
    {
      name: moment.timeline,
      spans: [{ last: { revision: expect.toSatisfy((each) => each >= last) } }],
    },
    { parent: { timeline: moment.timeline, revision } },
  ])
})

test('a recovered member starts a new timeline', async () => {
  const [location, from] = [await newDirectory(), await newDirectory()]
  const options = { location, backup: { to: from, intervalMs: 20 } }
  const first = await start(options)
  await save(first.client, from, 'before')
  await first.close()
  await recoverEmbedded({ location })
  await save((await start(options)).client, from, 'after')
  expect(await listBackups({ from })).toMatchObject({ timelines: [{}, {}], problems: [] })
})

test('another member continues the backup chain when the active agent shuts down', async () => {
  const from = await newDirectory()
  const founders = await freeAddresses(3)
  const working: string[] = []
  const members = await Promise.all(
    founders.map(async (address) =>
      start({
        ...REAL_TICKS,
        address,
        founders,
        insecure: true,
        location: await newDirectory(),
        backup: { to: from, intervalMs: 20 },
        log: ({ type }) => void (type === 'backup-working' && working.push(address)),
      }),
    ),
  )
  await until('a runner works', () => working.length > 0)
  const [first] = members.splice(founders.indexOf(working.at(-1)!), 1)
  await first!.close()
  await eventually(() => save(members[0]!.client, from, 'after'))
  expect((await listBackups({ from })).timelines).toMatchObject([{ spans: [{}] }])
})

test('the backup agent authenticates as the configured user', async () => {
  const [location, from] = [await newDirectory(), await newDirectory()]
  const user = { name: 'root', password: 'secret' }
  const server = await start({
    location,
    auth: { bcryptCost: 4 },
    backup: { to: from, intervalMs: 20, user },
  })
  await save(server.client, from, 'before')
  await server.client.users.add(user)
  await server.client.users.grantRole({ user: 'root', role: 'root' })
  await server.client.auth.enable()
  await save(server.connect({ user }), from, 'after')
})

test('exports the backup age as a metric', async () => {
  const [location, to] = [await newDirectory(), await newDirectory()]
  const { addresses } = await start({
    location,
    listenClients: ['127.0.0.1:0'],
    backup: { to, intervalMs: 20 },
  })
  await until('the backup is up to date', async () => {
    const metrics = await (await fetch(`http://${addresses[0]}/metrics`)).text()
    return ['age_seconds', 'problems'].every((name) =>
      metrics.includes(`\ncoracle_backup_${name} 0\n`),
    )
  })
})

test('rejects invalid backup options before starting the member', async () => {
  const location = await newDirectory()
  await expect(startEmbedded({ location, backup: 's3://bucket' as never })).rejects.toThrow(
    /^backup must be an object/,
  )
  await expect(
    startEmbedded({ location, backup: { to: location, keyFile: location } }),
  ).rejects.toThrow(RangeError)
  await start({ location })
})

test('the last member to close saves its writes without a backup warning', async () => {
  const [founders, from] = [await freeAddresses(2), await newDirectory()]
  const warnings: string[] = []
  const shared = { ...REAL_TICKS, founders, insecure: true }
  const locations = [await newDirectory(), await newDirectory()] as const
  const [first, last] = await Promise.all([
    start({ ...shared, address: founders[0]!, location: locations[0] }),
    start({
      ...shared,
      address: founders[1]!,
      location: locations[1],
      backup: { to: from, intervalMs: 3_600_000 },
      log({ level, type, message }) {
        if (level !== 'info' && type.startsWith('backup-')) warnings.push(message)
      },
    }),
  ])
  await eventually(async () =>
    expect((await last.client.get(BACKUP_KEYS.status))?.text).toContain('fullBytes'),
  )
  const { revision } = await last.client.put('last', '')
  await first.close()
  warnings.length = 0
  await last.close()
  expect(warnings).toEqual([])
  const { timelines } = await listBackups({ from })
  expect(timelines.at(-1)?.spans[0]?.last.revision).toBeGreaterThanOrEqual(revision)
})
