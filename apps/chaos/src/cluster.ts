/** A cluster of real processes with on-disk storage, connected through fault-injecting proxies. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { EtcdClient } from '@coracle/etcd-client'
import {
  builtProgram,
  coracle,
  flagsOf,
  type Links,
  newLinks,
  planCluster,
  planMember,
  startSingleMember,
} from '@coracle/tooling-processes'
import { freePorts } from '@coracle/tooling-test-support'
import { type Backup, restore, save } from './backups.ts'
import type { ThreadMode } from './embedded/product.ts'
import { connect, Member } from './member.ts'
import { priorityFlag } from './priorities.ts'
import type { Report } from './report.ts'

export interface Cluster extends AsyncDisposable {
  readonly members: readonly Member[]
  readonly isEmbedded: boolean
  readonly links: Links
  readonly directory: string
  /** The revision of the empty cluster. */
  readonly firstRevision: number
  /** Returns a client for a random member, with or without TLS. */
  anyClient(): EtcdClient
  /**
   * Saves each member's recent log output, and prevents the logs and data directories from being
   * deleted on disposal.
   */
  keep(): Promise<void>
}

/** Number of log entries retained after compaction for slow followers. */
export const KEPT_ENTRIES = 50
/** Low thresholds force log compaction, so that lagging members need snapshots. */
const FLAGS = ['--snapshot-count=1000', `--snapshot-catchup-entries=${KEPT_ENTRIES}`]
/** Start just below 2^32 to expose 32-bit revision overflows. */
const BUMP = 2 ** 32 - 500

/** Runs `use` against a temporary single-member cluster, optionally restored from a backup. */
export async function withSingleMember<Result>(
  { directory, backup }: { readonly directory: string; readonly backup?: Backup },
  use: (client: EtcdClient) => Promise<Result>,
): Promise<Result> {
  const plan = await planMember(directory, { name: 'single' })
  if (backup !== undefined) await restore(backup, flagsOf({ members: [plan] }, plan))
  try {
    await using member = await startSingleMember(coracle(), plan)
    await using client = connect([member.url])
    return await use(client)
  } finally {
    await rm(plan.dataDir, { recursive: true, force: true })
  }
}

export interface ClusterOptions {
  readonly size: number
  readonly hasPriorities: boolean
  /** Runs embedded members instead of servers. */
  readonly embedded: ThreadMode | null
  /** Alternative executable for the first member, for mixed-version tests. */
  readonly otherProgram: string | null
  /** Executable of the release to upgrade from. All members run it initially. */
  readonly earlierProgram: string | null
}

export async function startCluster(
  { size, hasPriorities, otherProgram, earlierProgram, embedded }: ClusterOptions,
  report: Report,
): Promise<Cluster> {
  const directory = await mkdtemp(join(tmpdir(), 'coracle-chaos-'))
  const cluster = await planCluster(directory, { size, flags: FLAGS })
  const listenPorts = await freePorts(size)
  const file = join(directory, 'empty.db')
  if (!embedded)
    await withSingleMember({ directory }, (client) =>
      save(client, { program: builtProgram('main'), file }),
    )
  const links = newLinks()
  const members = await Promise.all(
    cluster.members.map(async (plan, i) => {
      const program = (i === 0 ? otherProgram : null) ?? earlierProgram ?? builtProgram('main')
      const listenPort = listenPorts[i] as number
      // Every second member uses LevelDB.
      const flags = i % 2 === 1 ? ['--storage=level'] : []
      const own = hasPriorities ? [...flags, priorityFlag(i)] : flags
      const member = new Member({
        cluster,
        plan,
        program,
        flags: own,
        listenPort,
        report,
        embedded,
      })
      const bump = [`--bump-revision=${BUMP}`, '--mark-compacted']
      if (!embedded) await restore({ program, file }, [...member.flags, ...flags, ...bump])
      // Peers connect to the advertised port, where a proxy forwards to the real listener.
      await links.forward(plan.name, plan.peerPort, listenPort)
      return member
    }),
  )
  const clients = members.flatMap(({ client, urls }) => [client, connect([urls.secure])])
  for (const member of members) member.start()
  let isKept = false
  return {
    members,
    links,
    directory,
    firstRevision: embedded ? 1 : 1 + BUMP,
    isEmbedded: embedded !== null,
    anyClient: () => clients[Math.floor(Math.random() * clients.length)] as EtcdClient,
    async keep() {
      isKept = true
      for (const member of members)
        await writeFile(join(directory, `${member.name}.log`), member.logText())
    },
    async [Symbol.asyncDispose]() {
      for (const member of members) await member.kill()
      for (const client of clients) await client.close()
      await links[Symbol.asyncDispose]()
      if (!isKept) await rm(directory, { recursive: true, force: true })
    },
  }
}
