/**
 * Process setup for each product. Retention periods are short so that usage reaches steady state
 * during warm-up.
 */
import { join } from 'node:path'
import { builtProgram, flagsOf, type MemberPlan } from '@coracle/tooling-processes'
import { ROOT, tlsFilesIn } from './access.ts'
import { MeasuredProcess } from './measured.ts'
import type { ServiceConfig } from './service.ts'

export interface Deployment {
  /** The client URL of each member. */
  readonly urls: readonly string[]
  readonly tlsPorts: readonly number[]
  readonly processes: readonly MeasuredProcess[]
  /** The processes that run workloads. */
  readonly services: readonly MeasuredProcess[]
}

type Deploy = (directory: string, members: readonly MemberPlan[]) => Deployment

export const PRODUCTS: ReadonlyMap<string, Deploy> = new Map([
  ['server', deployServer],
  ['embedded', deployEmbedded],
])

/** Retention period for history and auth tokens. */
export const RETENTION_MS = 10_000
const BACKUP_KEEP_MS = 60_000
/** Keep the log short so that the in-memory log cache does not dominate the samples. */
export const LOG = { snapshotEntries: 500, keepEntries: 2_000 } as const
const BCRYPT_COST = 4

export function archiveIn(directory: string): string {
  return join(directory, 'archive')
}

function deployServer(directory: string, members: readonly MemberPlan[]): Deployment {
  const { cert, key, ca } = tlsFilesIn(directory)
  const urls = members.map(({ clientPort }) => `https://127.0.0.1:${clientPort}`)
  const servers = members.map((member) => {
    const address = `127.0.0.1:${member.clientPort}`
    const args = [
      builtProgram('main'),
      ...flagsOf({ members, secure: { clients: true, peers: true } }, member),
      `--listen-client-urls=http://${address},https://${address}`,
      ...['--', '--peer-'].flatMap((prefix) => [
        `${prefix}cert-file=${cert}`,
        `${prefix}key-file=${key}`,
        `${prefix}trusted-ca-file=${ca}`,
      ]),
      `--auto-compaction-retention=${RETENTION_MS / 1000}s`,
      `--auth-token-ttl=${RETENTION_MS / 1000}`,
      `--bcrypt-cost=${BCRYPT_COST}`,
      `--snapshot-count=${LOG.snapshotEntries}`,
      `--snapshot-catchup-entries=${LOG.keepEntries}`,
      '--audit-log-path=stdout',
    ]
    return new MeasuredProcess({ name: member.name, directory, args, disks: disksOf(member) })
  })
  const agent = new MeasuredProcess({
    name: 'backup-agent',
    directory,
    args: [
      builtProgram('main'),
      'backup',
      'run',
      `--to=${archiveIn(directory)}`,
      `--keep=${BACKUP_KEEP_MS / 1000}s`,
      `--endpoints=${urls.at(-1)}`,
      `--user=${ROOT.name}:${ROOT.password}`,
      `--cacert=${ca}`,
      `--cert=${cert}`,
      `--key=${key}`,
    ],
    disks: { archive: archiveIn(directory) },
  })
  const args = serviceArgs({ directory, urls })
  const client = new MeasuredProcess({ name: 'client', directory, args })
  const tlsPorts = members.flatMap(({ clientPort, peerPort }) => [clientPort, peerPort])
  // Sample clients first, because taking a member's heap snapshot can make them reconnect.
  return { urls, tlsPorts, processes: [agent, client, ...servers], services: [client] }
}

function deployEmbedded(directory: string, members: readonly MemberPlan[]): Deployment {
  const urls = members.map(({ clientPort }) => `http://127.0.0.1:${clientPort}`)
  const archive = archiveIn(directory)
  const services = members.map((member, index) => {
    const hasBackup = member === members.at(-1)
    const args = serviceArgs({
      directory,
      urls: urls.map((url, workload) => (workload === index ? url : null)),
      embedded: {
        ...LOG,
        location: member.dataDir,
        address: `127.0.0.1:${member.peerPort}`,
        founders: members.map(({ peerPort }) => `127.0.0.1:${peerPort}`),
        tlsFiles: tlsFilesIn(directory),
        listenClients: [`127.0.0.1:${member.clientPort}`],
        autoCompaction: { mode: 'periodic', retentionMs: RETENTION_MS },
        auth: { tokenTtlMs: RETENTION_MS, bcryptCost: BCRYPT_COST },
        backup: hasBackup ? { to: archive, keepMs: BACKUP_KEEP_MS, user: ROOT } : undefined,
      },
    })
    const disks = { ...disksOf(member), ...(hasBackup ? { archive } : {}) }
    return new MeasuredProcess({ name: member.name, directory, args, disks })
  })
  return { urls, tlsPorts: members.map(({ peerPort }) => peerPort), processes: services, services }
}

function serviceArgs(config: ServiceConfig): string[] {
  return [join(import.meta.dirname, 'soak-service.js'), JSON.stringify(config)]
}

function disksOf({ dataDir }: MemberPlan): Record<string, string> {
  return { log: join(dataDir, 'raft'), state: join(dataDir, 'state') }
}
