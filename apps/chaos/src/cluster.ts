/** A cluster of real processes with on-disk storage, connected through fault-injecting proxies. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { EtcdClient, WatchedEvent } from '@coracle/etcd-client'
import { toSafeInteger } from '@coracle/etcd-protocol'
import {
  builtProgram,
  coracle,
  flagsOf,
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
import { SNAPSHOT_FLAGS, type Target, teardown } from './target.ts'
import { until } from './until.ts'

export interface Cluster extends Target {
  readonly members: readonly Member[]
  readonly isEmbedded: boolean
  /** Returns a client for a random member, with or without TLS. */
  anyClient(): EtcdClient
}

/** Start just below 2^32 to expose 32-bit revision overflows. */
const BUMP = 2 ** 32 - 500

/** Runs `use` against a temporary single-member cluster, optionally restored from a backup. */
export async function withSingleMember<Result>(
  { directory, backup }: { readonly directory: string; readonly backup?: Backup },
  use: (client: EtcdClient) => Promise<Result>,
): Promise<Result> {
  const plan = await planMember(directory, { name: 'single' })
  // Callers read at the snapshot's revision, which a bump would compact.
  if (backup !== undefined)
    await restore(backup, [...flagsOf({ members: [plan] }, plan), '--bump-revision=0'])
  try {
    await using member = await startSingleMember(coracle(), plan)
    await using client = connect([member.url])
    return await use(client)
  } finally {
    await rm(plan.dataDir, { recursive: true, force: true })
  }
}

/** A bump also makes the first leader raise the revision to its clock, so a second restore pins it. */
async function restoreAtBump(
  backup: Backup,
  dataDir: string,
  flags: readonly string[],
): Promise<void> {
  const file = `${dataDir}-bumped`
  await restore(backup, [`--data-dir=${file}`, `--bump-revision=${BUMP}`, '--mark-compacted'])
  await restore({ ...backup, file }, [...flags, '--bump-revision=0'])
  await rm(file, { recursive: true })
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
  const cluster = await planCluster(directory, { size, flags: SNAPSHOT_FLAGS })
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
      if (!embedded)
        await restoreAtBump({ program, file }, plan.dataDir, [...member.flags, ...flags])
      // Peers connect to the advertised port, where a proxy forwards to the real listener.
      await links.forward(plan.name, plan.peerPort, listenPort)
      return member
    }),
  )
  const clients = members.flatMap(({ client, urls }) => [client, connect([urls.secure])])
  for (const member of members) member.start()
  const firstRevision = embedded ? 1 : 1 + BUMP
  return {
    members,
    links,
    directory,
    firstRevision,
    isEmbedded: embedded !== null,
    anyClient: () => clients[Math.floor(Math.random() * clients.length)] as EtcdClient,
    watch: (index, prefix, signal) =>
      watchWithFailover({ members, firstRevision }, index, prefix, signal),
    hashes: () => hashesOf(members.map(({ client }) => client)),
    async prepareForFault() {
      for (const { name, client } of members) {
        const { memberId } = await until(`${name} returns its id`, () => client.status())
        links.identify(name, memberId.toString(16))
      }
      // An embedded member handles signals only once its startup is complete.
      if (embedded) for (const member of members) await member.ready()
    },
    ...teardown({ members, directory }, [...clients, links]),
  }
}

/** Fails over to the next member. Every second watcher uses TLS. */
async function* watchWithFailover(
  { members, firstRevision }: Pick<Cluster, 'members' | 'firstRevision'>,
  index: number,
  prefix: string,
  signal: AbortSignal,
): AsyncGenerator<WatchedEvent> {
  const inTurn = [...members.slice(index), ...members.slice(0, index)]
  await using client = connect(
    inTurn.map(({ urls }) => (index % 2 === 0 ? urls.plain : urls.secure)),
  )
  const options = {
    startRevision: firstRevision + 1,
    timeoutMs: Infinity,
    waitForReady: true,
    signal,
  }
  for await (const { events } of client.watchBatches({ prefix }, options)) yield* events
}

async function hashesOf(clients: readonly EtcdClient[]): Promise<readonly string[] | null> {
  const statuses = await Promise.all(clients.map((client) => client.status()))
  const revision = Math.min(...statuses.map((status) => status.revision))
  const answers = await Promise.all(
    clients.map((client) =>
      client.raw.call('etcdserverpb.Maintenance/HashKV', { revision }, { timeoutMs: 30_000 }),
    ),
  )
  // Hashes are comparable only with the same compact revision.
  const isOne = new Set(answers.map((each) => toSafeInteger(each.compact_revision))).size === 1
  return isOne ? answers.map(({ hash }) => `${hash} at revision ${revision}`) : null
}
