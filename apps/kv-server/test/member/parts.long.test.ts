/** End-to-end tests for every combination of storage and transport. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Writable } from 'node:stream'
import type { Storage, Transport } from '@coracle/raft-core'
import { fileStorage } from '@coracle/storage-file'
import { levelStorage } from '@coracle/storage-level'
import { memoryStorage } from '@coracle/storage-memory'
import { grpcTransport } from '@coracle/transport-grpc'
import { memoryNetwork } from '@coracle/transport-memory'
import { tcpTransport } from '@coracle/transport-tcp'
import type { EtcdClient } from '@coracle/etcd-client'
import { flagsOf, planCluster } from '@coracle/tooling-processes'
import { until } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { resolveConfig, type ServerConfig } from '../../src/member/config/config.ts'
import { parseCommandLine } from '../../src/member/flags/parse.ts'
import { createLog } from '../../src/base/log/log.ts'
import { type Server, startServer } from '../../src/member/start/server.ts'
import { directClient, fetchHash, listTexts } from '../support/direct-client.ts'

type OpenStorage = (config: ServerConfig) => Storage
type OpenTransport = (config: ServerConfig) => Transport

const STORAGES: Record<string, () => OpenStorage> = {
  memory: () => () => memoryStorage(),
  file: () => (config) => fileStorage({ location: join(config.dataDir, 'raft') }),
  level: () => (config) => levelStorage({ location: join(config.dataDir, 'raft') }),
}

const TRANSPORTS: Record<string, () => OpenTransport> = {
  memory() {
    const network = memoryNetwork()
    return ({ member }) => network.transport(member.nodeId)
  },
  tcp: () => (config) => tcpTransport(endOf(config)),
  grpc: () => (config) => grpcTransport(endOf(config)),
}

function endOf({ member, clusterId, listenPeers }: ServerConfig) {
  const listen = listenPeers.map(({ isSecure, ...place }) => ({ ...place, secure: isSecure }))
  return { id: member.nodeId, cluster: clusterId.toString(16), listen }
}

const PAIRS = Object.keys(STORAGES).flatMap((storage) =>
  Object.keys(TRANSPORTS).map((transport) => ({ storage, transport })),
)

interface RunningMember extends AsyncDisposable {
  readonly server: Server
  readonly client: EtcdClient
}

async function startMembers(
  directory: string,
  openStorage: OpenStorage,
  openTransport: OpenTransport,
): Promise<readonly RunningMember[]> {
  const plan = await planCluster(directory, {
    flags: ['--heartbeat-interval=50', '--snapshot-count=20'],
  })
  const log = createLog('fatal', new Writable({ write: (_chunk, _encoding, done) => done() }))
  return Promise.all(
    plan.members.map(async (member) => {
      const line = parseCommandLine(flagsOf(plan, member), {})
      if (line.type !== 'run') throw new Error(line.type)
      const config = resolveConfig(line.settings)
      const [storage, transport] = [openStorage(config), openTransport(config)]
      const server = await startServer(config, { storage, transport, log })
      const client = directClient(`127.0.0.1:${member.clientPort}`)
      return {
        server,
        client,
        async [Symbol.asyncDispose]() {
          await client.close()
          await server[Symbol.asyncDispose]()
          await transport[Symbol.asyncDispose]()
          await storage[Symbol.asyncDispose]()
        },
      }
    }),
  )
}

test.each(PAIRS)(
  'three members with $storage storage and $transport transport stay consistent and tolerate one failure',
  async ({ storage, transport }) => {
    const directory = await mkdtemp(join(tmpdir(), 'coracle-test-'))
    const running = await startMembers(
      directory,
      (STORAGES[storage] as () => OpenStorage)(),
      (TRANSPORTS[transport] as () => OpenTransport)(),
    )
    try {
      expect(await Promise.all(running.map(({ server }) => server.ready))).toEqual([
        true,
        true,
        true,
      ])
      for (let i = 0; i < 60; i++) await running[i % 3]?.client.put(`key/${i}`, `value ${i}`)
      const leader = running.find(({ server }) => server.node.status().role === 'leader')
      await leader?.[Symbol.asyncDispose]()
      const others = running.filter((member) => member !== leader)
      expect(others).toHaveLength(2)
      await until('a write is acknowledged', () =>
        (others[0] as RunningMember).client.put('after', 'hand-over').catch(() => null),
      )
      for (const { client } of others) {
        expect((await listTexts(client, 'key/')).size).toBe(60)
        expect(await listTexts(client, 'after')).toEqual(new Map([['after', 'hand-over']]))
      }
      const hashes = await Promise.all(others.map(({ client }) => fetchHash(client, 60)))
      expect(hashes[0]).toEqual(hashes[1])
    } finally {
      await Promise.all(running.map((member) => member[Symbol.asyncDispose]()))
      await rm(directory, { recursive: true, force: true })
    }
  },
)
