/** The combinations of core packages that the soak test runs. */
import { createRequire } from 'node:module'
import { join } from 'node:path'
import {
  durableKvStateMachine,
  kvStateMachine,
  type RunningKvStore,
  startKvStore,
} from '@coracle/kv-state-machine'
import type { Peer, Storage, Transport } from '@coracle/raft-core'
import { startGroupHost } from '@coracle/raft-core/groups'
import { fileStateFiles, fileStorage } from '@coracle/storage-file'
import { levelStorage, sharedLevelStorage } from '@coracle/storage-level'
import { grpcTransport } from '@coracle/transport-grpc'
import { tcpTransport } from '@coracle/transport-tcp'
import { withDelay } from './overload.ts'

export interface MemberConfig {
  readonly stack: string
  readonly id: string
  readonly port: number
  readonly peers: readonly Peer[]
  readonly directory: string
}

export interface Member {
  readonly kv: RunningKvStore
  /** Creates a group, passes its store to `use`, and deletes it. */
  readonly withGroup?: (
    name: string,
    use: (kv: RunningKvStore) => Promise<unknown>,
  ) => Promise<void>
}

/** These bound the retained data, however fast the machine is. */
const LIMITS = {
  autoCompaction: { mode: 'periodic', retentionMs: 1_000 },
  quotaBackendBytes: 32 << 20,
  keepBytes: 16 << 20,
} as const

export const STACKS: ReadonlyMap<string, (config: MemberConfig) => Promise<Member>> = new Map([
  ['core-level', startInMemory],
  [
    'core-file',
    (config) => startOnDisk(config, fileStorage(logOf(config)), grpcTransport(networkOf(config))),
  ],
  [
    'core-rocksdb',
    (config) => startOnDisk(config, rocksDbStorage(config), tcpTransport(networkOf(config))),
  ],
  ['core-groups', startHost],
])

async function startInMemory(config: MemberConfig): Promise<Member> {
  const { id, peers: membership } = config
  const storage = levelStorage(logOf(config))
  const transport = tcpTransport(networkOf(config))
  const stateMachine = withDelay(kvStateMachine())
  return { kv: await startKvStore({ ...LIMITS, id, membership, storage, transport, stateMachine }) }
}

async function startOnDisk(
  config: MemberConfig,
  storage: Storage,
  transport: Transport,
): Promise<Member> {
  const { id, peers: membership, directory } = config
  const files = fileStateFiles({ location: join(directory, 'state') })
  const stateMachine = withDelay(durableKvStateMachine(files))
  return { kv: await startKvStore({ ...LIMITS, id, membership, storage, transport, stateMachine }) }
}

async function startHost(config: MemberConfig): Promise<Member> {
  const members = config.peers.map(({ id }) => id)
  const host = await startGroupHost({
    peers: config.peers,
    disk: sharedLevelStorage(logOf(config)),
    transport: grpcTransport(networkOf(config)),
    start: (options) =>
      startKvStore({
        ...options,
        ...LIMITS,
        leaderPriority: 0,
        stateMachine: withDelay(kvStateMachine()),
      }),
  })
  return {
    kv: await host.create('main', members, { fixedMembers: true }),
    async withGroup(name, use) {
      await use(await host.create(name, members, { fixedMembers: true }))
      await host.delete(name)
    },
  }
}

function rocksDbStorage(config: MemberConfig): Storage {
  const load = createRequire(join(process.env['CORACLE_ROCKSDB'] ?? '', 'package.json'))
  return levelStorage({ ...logOf(config), rocksdb: load('@harperfast/rocksdb-js') as object })
}

function logOf({ directory }: MemberConfig): { location: string } {
  return { location: join(directory, 'log') }
}

function networkOf({ id, port }: MemberConfig): {
  id: string
  cluster: string
  listen: { host: string; port: number }
} {
  return { id, cluster: 'soak', listen: { host: '127.0.0.1', port } }
}
