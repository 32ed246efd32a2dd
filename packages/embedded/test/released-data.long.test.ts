/**
 * Verifies that this version opens the data directories and backups of every release. Changes to
 * the fixture data must be additive.
 */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { inProcessNetwork } from '@coracle/cluster'
import { eventually, REAL_TICKS, ReleasedData } from '@coracle/tooling-test-support'
import { memoryNetwork } from '@coracle/transport-memory'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { type Embedded, restoreEmbedded, startEmbedded } from '../src/index.ts'

const released = new ReleasedData(join(import.meta.dirname, 'released'))

const OPTIONS = { ...REAL_TICKS, autoCompaction: null, log() {} }
const TEN_YEARS = 315_360_000

interface Inventory {
  readonly ids: readonly string[]
  /** The revision at which the history was compacted. */
  readonly oldest: number
  readonly contents: object
}

interface Cluster extends AsyncDisposable {
  readonly servers: readonly Embedded[]
}

let directory: string
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'coracle-embedded-'))
})
afterEach(() => rm(directory, { recursive: true }))

/**
 * Uses an in-process network with fixed addresses, because addresses are persisted in the fixture.
 */
async function startCluster(): Promise<Cluster> {
  const founders = ['a', 'b', 'c']
  const shared = { ...OPTIONS, founders, network: inProcessNetwork(memoryNetwork()) }
  const servers = await Promise.all(
    founders.map((address) =>
      startEmbedded({ ...shared, address, location: join(directory, address) }),
    ),
  )
  const close = async () => void (await Promise.all(servers.map((server) => server.close())))
  return { servers, [Symbol.asyncDispose]: close }
}

/** Writes with retries, because a slow machine can trigger an election at any time. */
async function put({ client }: Embedded, ...args: Parameters<Embedded['client']['put']>) {
  return await eventually(() => client.put(...args))
}

/**
 * Writes the fixture. On members `a` and `b`, most keys exist only in the `state` directory. Member
 * `c` has no snapshot.
 */
async function write(): Promise<Inventory> {
  await using cluster = await startCluster()
  const [a, b] = cluster.servers as [Embedded, Embedded]
  const { client } = a
  await put(a, 'changed', 'compacted')
  const { revision } = await put(a, 'changed', 'kept as history')
  await put(a, 'deleted', '')
  await put(a, Uint8Array.of(0xff, 0), Uint8Array.of(0x80))
  const lease = await eventually(() => client.leases.grant(TEN_YEARS))
  await put(a, 'leased', 'значение', { lease })
  // An earlier attempt may have succeeded even though its response was lost.
  const compact = () =>
    client.compact(revision).catch((error) => expect(`${error}`).toMatch('compacted'))
  await eventually<unknown>(compact)
  for (const server of [a, b]) {
    await eventually(() => server.client.get('leased'))
    await server.member.node.reconfigure({ keepEntries: 0 })
    await server.member.node.snapshot()
  }
  await put(a, 'changed', 'after the snapshots')
  await eventually(() => client.delete('deleted'))
  await writeFile(join(directory, 'backup'), a.member.backup())
  const contents = await eventually(() => readContents(a, revision))
  return { ids: listIds(cluster), oldest: revision, contents }
}

function listIds({ servers }: Cluster): string[] {
  return servers.map(({ member }) => member.node.id)
}

/** Reads all leases, and all keys at the oldest retained revision and the latest revision. */
async function readContents({ client }: Embedded, oldest: number): Promise<object> {
  await expect(client.get('changed', { revision: oldest - 1 })).rejects.toThrow('compacted')
  const list = async (revision: number) =>
    (await client.range({ prefix: '' }, { revision })).pairs.map((pair) => {
      const [key, value] = [pair.key, pair.value].map((each) => Buffer.from(each).toString('hex'))
      return [key, value, pair.createRevision, pair.modRevision, pair.version, pair.lease].join(' ')
    })
  return {
    history: await list(oldest),
    latest: await list(0),
    leases: (await client.leases.list()).map(String),
  }
}

async function check({ ids, oldest, contents }: Inventory): Promise<void> {
  await using cluster = await startCluster()
  expect(listIds(cluster)).toEqual(ids)
  const location = join(directory, 'restored')
  await restoreEmbedded(await readFile(join(directory, 'backup')), { location, bumpRevision: 0 })
  await using restored = await startEmbedded({ ...OPTIONS, location })
  const servers = [...cluster.servers, restored]
  for (const server of servers)
    expect(await eventually(() => readContents(server, oldest))).toEqual(contents)
  for (const server of servers) await put(server, 'changed', 'by this version')
}

test('writes data directories and a backup as compatibility fixtures', async () => {
  const inventory = await write()
  expect(inventory.contents).toMatchObject({ history: { length: 1 }, latest: { length: 3 } })
  await released.maybeRecord(directory, inventory)
  await check(inventory)
})

test.each(released.releases())(
  'opens data directories and backups from %s with IDs, keys, history and leases intact',
  async (release) => {
    await check((await released.unpack(release, { into: directory })) as Inventory)
  },
)
