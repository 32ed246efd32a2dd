import { mkdir, rename, writeFile } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { beforeEach, expect, test, vi } from 'vitest'
import { openArchive } from '../src/archive/open.ts'
import { openBackup } from '../src/index.ts'
import { startMock, STATIC_KEYS } from './store-support.ts'
import { newBackedUp, newDirectory, newAgent, saved } from './support.ts'

const FULL = '20260101T000000000Z-01234567/0000000000000001-20260101T000000000Z.full'

beforeEach(async () => {
  const cwd = vi.spyOn(process, 'cwd').mockReturnValue(await newDirectory())
  for (const name of ['HOME', 'USERPROFILE']) vi.stubEnv(name, '/home/operator')
  return () => cwd.mockRestore()
})

async function open(location: string, { status = 200, contents = '' } = {}) {
  const AWS_ENDPOINT_URL = await startMock((_, response) =>
    response.writeHead(status).end(`<ListBucketResult>${contents}</ListBucketResult>`),
  )
  using archive = await openArchive(location, { env: { ...STATIC_KEYS, AWS_ENDPOINT_URL } })
  return { address: archive.address, warnings: archive.warnings }
}

test.each([
  ['"s3://b/p"', 's3://b/p'],
  ["'s3://b/p'\r", 's3://b/p'],
  ['\uFEFFs3://b/p', 's3://b/p'],
  ['s3://b\r', 's3://b'],
  ['/srv/archive\r', '/srv/archive'],
  ['"~/p"', '/home/operator/p'],
])('normalises the location %j to %s', async (location, normalised) => {
  const address = normalised.startsWith('/') ? resolve(normalised) : normalised
  expect(await open(location)).toEqual({ address, warnings: [] })
})

test.each(['s3/p', './~/p', './user@nas:/p', "Ann's files/p", '2026-01-01T10:00'])(
  'treats the location %j as a local directory',
  async (location) => {
    expect(await open(location)).toEqual({ address: resolve(location), warnings: [] })
  },
)

test.each([
  ['s3//id:hush@b/p', 'mistyped S3 URL'],
  ['s3;//b/p', 'mistyped S3 URL'],
  ['user@nas:p', 'remote host'],
  ['nas.example:/p', 'remote host'],
  ['~ann/p', 'unexpanded'],
  ['$HOME/p', 'unexpanded'],
  ['“s3://b/p”', 'quotes'],
  ['"s3://b/p', 'quotes'],
  ['s3://b/p\r', 'whitespace'],
  ['s3://b/p\nq', 'control character'],
  ['""', 'is empty'],
])('rejects the mistyped location %j (%s)', async (location, reason) => {
  await expect(open(location)).rejects.toThrow(reason)
  await expect(open(location)).rejects.not.toThrow('hush')
})

test.for(['"s3://b/p"', 's3//b/p', 'user@nas:/p', '~/p', 'p\r'])(
  'keeps using an existing archive at the mistyped path %j',
  async (location, { skip }) => {
    skip(process.platform === 'win32' && /[":\r]/.test(location), 'Windows forbids this name')
    const address = resolve(location)
    await mkdir(join(address, dirname(FULL)), { recursive: true })
    await writeFile(join(address, FULL), '')
    expect(await open(location)).toEqual({ address, warnings: [expect.stringContaining('exists')] })
  },
)

test.each([
  ['already exists', { contents: `<Contents><Key>p&#13;/${FULL}</Key></Contents>` }],
  ['existing archive failed', { status: 403 }],
])('accepts a mistyped S3 prefix with a warning that contains "%s"', async (reason, response) => {
  expect(await open('s3://b/p\r', response)).toEqual({
    address: 's3://b/p\r',
    warnings: [expect.stringContaining(reason)],
  })
})

test('backup and restore both warn when they use an archive location that looks mistyped', async ({
  skip,
}) => {
  skip(process.platform === 'win32', 'Windows forbids this name')
  const { client, agent, to } = await newBackedUp({ to: resolve('p') })
  await agent.close()
  await rename(to, `${to}\r`)
  const { message } = await (await newAgent(client, { to: 'p\r' })).logged('backup-location')
  await using state = await openBackup({ from: 'p\r', revision: await saved(client) })
  expect(state.warnings).toContain(message)
})
