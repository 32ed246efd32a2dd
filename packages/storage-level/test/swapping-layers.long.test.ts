/**
 * Tests the procedures in apps/docs/core/swapping-layers.md on three nodes with real disks and
 * sockets.
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  durableKvStateMachine,
  kvStateMachine,
  type KvStore,
  startKvStore,
} from '@coracle/kv-state-machine'
import { bootstrapMembership, copyStorage, type RaftNode } from '@coracle/raft-core'
import { fileStateFiles, fileStorage } from '@coracle/storage-file'
import { eventually, freePorts } from '@coracle/tooling-test-support'
import { grpcTransport } from '@coracle/transport-grpc'
import { tcpTransport } from '@coracle/transport-tcp'
import { beforeEach, expect, test } from 'vitest'
import { levelStorage } from '../src/index.ts'

const IDS = ['a', 'b', 'c']
const STORAGES = { level: levelStorage, file: fileStorage }
const TRANSPORTS = { tcp: tcpTransport, grpc: grpcTransport }

interface Layers {
  readonly storage?: keyof typeof STORAGES
  readonly transport?: keyof typeof TRANSPORTS
  readonly durable?: boolean
}

let root = ''
let ports: number[] = []
let written = 0
const members = new Map<string, { node: RaftNode; kv: KvStore }>()
const resources = new Map<string, AsyncDisposable[]>(IDS.map((id) => [id, []]))

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'swapping-layers-'))
  ports = await freePorts(3)
  written = 0
  return async () => {
    for (const id of IDS) await stop(id)
    await rm(root, { recursive: true })
  }
})

function at(id: string, name: string): { location: string } {
  return { location: join(root, id, name) }
}

async function start(id: string, layers: Layers = {}): Promise<void> {
  const { storage = 'level', transport = 'tcp', durable = false } = layers
  const use = <T extends AsyncDisposable>(resource: T): T => {
    resources.get(id)!.unshift(resource)
    return resource
  }
  const stateMachine = durable
    ? use(durableKvStateMachine(use(fileStateFiles(at(id, 'state')))))
    : kvStateMachine()
  const listen = { host: '127.0.0.1', port: ports[IDS.indexOf(id)]! }
  const peers = IDS.map((peer, i) => ({ id: peer, address: `127.0.0.1:${ports[i]}` }))
  const kv = await startKvStore({
    id,
    stateMachine,
    storage: use(STORAGES[storage](at(id, storage))),
    transport: use(TRANSPORTS[transport]({ id, cluster: 'swap', listen })),
    membership: bootstrapMembership(peers),
    keepEntries: 0,
  })
  members.set(id, { node: kv.node, kv: use(kv) })
}

async function stop(id: string): Promise<void> {
  members.delete(id)
  for (const resource of resources.get(id)!.splice(0)) await resource[Symbol.asyncDispose]()
}

/** Writes a new key, and reads all keys on these members. */
async function verify(ids = [...members.keys()]): Promise<void> {
  const key = `key/${written++}`
  await eventually(() => members.get(ids[0]!)!.kv.put(key, 'value'))
  for (const id of ids) {
    const { pairs } = await eventually(() => members.get(id)!.kv.range({ prefix: 'key/' }))
    expect(pairs).toHaveLength(written)
  }
}

/** Compacts the logs of the running members, so that a stopped member will need a snapshot. */
async function writeAndCompact(): Promise<void> {
  await verify()
  for (const { node } of members.values()) await node.snapshot()
  await verify()
}

async function startCluster(layers: Layers = {}): Promise<void> {
  for (const id of IDS) await start(id, layers)
  await writeAndCompact()
}

test.each([
  ['level', 'file', false],
  ['file', 'level', true],
] as const)(
  'supports a rolling migration from %s to %s storage (durable state: %s)',
  async (old, storage, durable) => {
    await startCluster({ storage: old, durable })
    for (const id of IDS) {
      await stop(id)
      {
        await using from = STORAGES[old]({ ...at(id, old), createIfMissing: false })
        await using to = STORAGES[storage](at(id, storage))
        await copyStorage(from, to)
      }
      await rm(at(id, old).location, { recursive: true })
      await verify()
      await start(id, { storage, durable })
      await verify()
    }
  },
)

test('supports a rolling migration from the in-memory to the on-disk state machine', async () => {
  await startCluster()
  for (const id of IDS) {
    await stop(id)
    await writeAndCompact()
    await start(id, { durable: true })
    await verify()
  }
})

test('supports a rolling migration from the on-disk to the in-memory state machine', async () => {
  await startCluster({ durable: true })
  for (const id of IDS) {
    await stop(id)
    await expect(start(id)).rejects.toMatchObject({ code: 'STATE_MISSING' })
    await stop(id)
    {
      await using storage = levelStorage({ ...at(id, 'level'), createIfMissing: false })
      await using files = fileStateFiles(at(id, 'state'))
      await using store = durableKvStateMachine(files)
      const { snapshot } = await storage.load()
      const meta = await store.loadSnapshot({ signal: new AbortController().signal })
      if (meta !== null && meta.position.index > (snapshot?.position.index ?? 0))
        await storage.writeSnapshot(meta, store.snapshot())
    }
    await writeAndCompact()
    await start(id)
    await verify()
    await rm(at(id, 'state').location, { recursive: true })
  }
})

test.each([
  ['tcp', 'grpc'],
  ['grpc', 'tcp'],
] as const)(
  'supports a rolling migration from the %s to the %s transport',
  async (old, transport) => {
    await startCluster({ transport: old })
    for (const [id, majority] of Object.entries({ a: ['b', 'c'], b: ['a', 'b'], c: IDS })) {
      await stop(id)
      await start(id, { transport })
      await verify(majority)
    }
  },
)
