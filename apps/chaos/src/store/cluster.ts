/** A cluster of `startKvStore` processes on LevelDB, connected through fault-injecting proxies. */
import { mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { newLinks, planCluster } from '@coracle/tooling-processes'
import { freePorts } from '@coracle/tooling-test-support'
import type { Report } from '../report.ts'
import { SNAPSHOT_FLAGS, type Target, teardown } from '../target.ts'
import type { StoreClient } from './client.ts'
import { type Service, StoreMember } from './member.ts'

export const TRANSPORTS = ['tcp', 'grpc'] as const
export type TransportName = (typeof TRANSPORTS)[number]

export interface StoreCluster extends Target {
  readonly members: readonly StoreMember[]
}

const FIRST_REVISION = 1

export async function startStoreCluster(
  service: Service,
  transport: TransportName,
  size: number,
  report: Report,
  earlierProgram: string | null = null,
): Promise<StoreCluster> {
  const directory = await mkdtemp(join(tmpdir(), 'coracle-chaos-'))
  const flags = [...SNAPSHOT_FLAGS, `--transport=${transport}`]
  const cluster = await planCluster(directory, { size, flags })
  const listenPorts = await freePorts(size)
  const links = newLinks()
  const members = await Promise.all(
    cluster.members.map(async (plan, i) => {
      const listenPort = listenPorts[i] as number
      await links.forward(plan.name, plan.peerPort, listenPort)
      return new StoreMember({ service, cluster, plan, listenPort, links, report })
    }),
  )
  for (const member of members) {
    if (earlierProgram !== null) member.install(earlierProgram)
    member.start()
  }
  const clientOf = (index: number): StoreClient => (members[index] as StoreMember).client
  return {
    members,
    links,
    directory,
    firstRevision: FIRST_REVISION,
    anyClient: () => clientOf(Math.floor(Math.random() * size)),
    watch: (index, prefix, signal) => clientOf(index).watch(prefix, FIRST_REVISION + 1, signal),
    async hashes() {
      const { revision } = await clientOf(0).put('compared', '')
      return Promise.all(members.map(({ client }) => hashOf(client, revision)))
    },
    ...teardown({ members, directory }, [links]),
  }
}

export async function hashOf(client: StoreClient, revision: number): Promise<string> {
  const pairs = await client.call('list', [revision], 30_000)
  const hash = pairs.reduce(
    (sum, { keyText, text, createRevision, modRevision, version, lease }) =>
      crc32([keyText, text, createRevision, modRevision, version, lease].join(), sum),
    0,
  )
  const { voters } = await client.call('membership', [])
  return `${hash} at revision ${revision} with the voters ${voters.join(' ')}`
}
