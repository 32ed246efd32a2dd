/** Members as real processes with real disks. Their connections pass through proxies that inject faults. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type EtcdClient, etcdClient } from '@coracle/etcd-client'
import {
  clientUrlOf,
  type ClusterPlan,
  describeExit,
  flagsOf,
  type MemberPlan,
  type MemberProcess,
  planCluster,
  startMember,
  takenPort,
} from '@coracle/server/processes'
import { type Backup, restore, save } from './backups.ts'
import { type Links, newLinks } from './links.ts'
import type { Report } from './report.ts'

/** One member, over all the processes of its run. */
export interface Member {
  readonly name: string
  /** For clients, without and with TLS. */
  readonly urls: Readonly<Record<'plain' | 'secure', string>>
  /** Calls this member only. */
  readonly client: EtcdClient
  readonly dataDir: string
  /** The URL for the other members. */
  readonly peerUrl: string
  /** Starts a new process with the existing data. Does not wait until it serves. */
  start(flags?: readonly string[]): void
  /** Has every later start run this version of the server. */
  upgrade(): void
  /** Crashes the process with SIGKILL. */
  kill(): Promise<void>
  /** Graceful shutdown by SIGTERM. */
  stop(): Promise<void>
  /** Stalls the process with SIGSTOP. */
  pause(): void
  resume(): void
}

export interface Cluster extends AsyncDisposable {
  readonly members: readonly Member[]
  readonly links: Links
  readonly directory: string
  /** The revision of the empty cluster. */
  readonly firstRevision: number
  /** The client of a random member, with or without TLS. */
  anyClient(): EtcdClient
  /** Writes the last log lines of each member next to its data, and keeps both after disposal. */
  keep(): Promise<void>
}

/** What a compacted log keeps for followers. */
export const KEPT_ENTRIES = 50
/** Small numbers, so that logs are compacted and returning members receive snapshots. */
const FLAGS = ['--snapshot-count=1000', `--snapshot-catchup-entries=${KEPT_ENTRIES}`]
/** Revisions pass 2^32 within the first seconds of load. */
const BUMP = 2 ** 32 - 500
const STOP_TIMEOUT_MS = 60_000
const KEPT_LINES = 2_000
/** Counted, so that the summary shows whether the load was enough for transfers. */
const TRANSFERRED = 'installed snapshot from leader'

export function memberProgram(): string {
  const server = new URL(import.meta.resolve('@coracle/server/processes'))
  return fileURLToPath(new URL('main.js', server))
}

/** A client that gives up soon. Members sign their own certificates. */
export function connect(endpoints: readonly string[]): EtcdClient {
  const tls = { rejectUnauthorized: false }
  return etcdClient({ endpoints, tls, timeoutMs: 3_000, waitForReady: false })
}

/** Runs a cluster of one member for the duration of `use`: an empty one, or that of a backup. */
export async function withSingleMember<Result>(
  { dataDir, backup }: { readonly dataDir: string; readonly backup?: Backup },
  use: (client: EtcdClient) => Promise<Result>,
): Promise<Result> {
  const [clientPort = 0, peerPort = 0] = await stablePorts(2)
  const plan = { name: 'single', clientPort, peerPort, dataDir }
  const flags = flagsOf({ members: [plan], flags: [] }, plan)
  if (backup !== undefined) await restore(backup, flags)
  try {
    await using member = startMember({ program: memberProgram(), flags })
    await member.ready
    await using client = connect([clientUrlOf(plan)])
    return await use(client)
  } finally {
    await rm(dataDir, { recursive: true, force: true })
  }
}

export interface ClusterOptions {
  readonly size: number
  /** The program of the first member, if it is of another version. */
  readonly otherProgram: string | null
  /** The program of an earlier release, which all members run until they are upgraded. */
  readonly earlierProgram: string | null
}

export async function startCluster(
  { size, otherProgram, earlierProgram }: ClusterOptions,
  report: Report,
): Promise<Cluster> {
  const directory = await mkdtemp(join(tmpdir(), 'coracle-chaos-'))
  const ports = await stablePorts(3 * size)
  const plan = planCluster({
    directory,
    clientPorts: ports.slice(0, size),
    // The ports of the proxies, which members connect to.
    peerPorts: ports.slice(size, 2 * size),
    flags: FLAGS,
  })
  const links = newLinks()
  const members = plan.members.map((each, i) => {
    const program = (i === 0 ? otherProgram : null) ?? earlierProgram ?? memberProgram()
    const listenPort = ports[2 * size + i] as number
    // Every second member uses LevelDB.
    const flags = i % 2 === 1 ? ['--storage=level'] : []
    return new RealMember({ cluster: plan, plan: each, program, flags, listenPort, report })
  })
  const file = join(directory, 'empty.db')
  await withSingleMember({ dataDir: join(directory, 'empty') }, (client) =>
    save(client, { program: memberProgram(), file }),
  )
  await Promise.all(members.map((member) => member.restoreBumped(file)))
  const clients = members.flatMap(({ client, urls }) => [client, connect([urls.secure])])
  for (const { name, port, listenPort } of members) await links.forward(name, port, listenPort)
  for (const member of members) member.start()
  let isKept = false
  return {
    members,
    links,
    directory,
    firstRevision: 1 + BUMP,
    anyClient: () => clients[Math.floor(Math.random() * clients.length)] as EtcdClient,
    async keep() {
      isKept = true
      for (const { name, log } of members)
        await writeFile(join(directory, `${name}.log`), log.join('\n'))
    },
    async [Symbol.asyncDispose]() {
      for (const member of members) await member.kill()
      for (const client of clients) await client.close()
      await links[Symbol.asyncDispose]()
      if (!isKept) await rm(directory, { recursive: true, force: true })
    },
  }
}

/**
 * Ports that no other process takes while a member is down: below the range of outgoing connections, which
 * on Linux begins at 32768.
 */
export async function stablePorts(count: number): Promise<readonly number[]> {
  for (;;) {
    const first = 15_000 + Math.floor(Math.random() * 5_000)
    const ports = Array.from({ length: count }, (_, i) => first + i)
    if ((await takenPort(ports)) === null) return ports
  }
}

interface RealMemberOptions {
  readonly cluster: ClusterPlan
  readonly plan: MemberPlan
  readonly program: string
  readonly flags: readonly string[]
  readonly listenPort: number
  readonly report: Report
}

class RealMember implements Member {
  readonly name: string
  readonly urls: Member['urls']
  readonly client: EtcdClient
  readonly dataDir: string
  readonly port: number
  readonly listenPort: number
  readonly log: string[] = []
  readonly #flags: readonly string[]
  readonly #report: Report
  #program: string
  #process: MemberProcess | null = null
  /** Whether this run has stopped the process. */
  #mayEnd = false

  constructor({ cluster, plan, program, flags, listenPort, report }: RealMemberOptions) {
    this.name = plan.name
    const plain = clientUrlOf(plan)
    this.urls = { plain, secure: plain.replace('http', 'https') }
    this.client = connect([plain])
    this.dataDir = plan.dataDir
    this.port = plan.peerPort
    this.listenPort = listenPort
    const listen = [
      `--listen-peer-urls=http://127.0.0.1:${listenPort}`,
      `--listen-client-urls=${plain},${this.urls.secure}`,
      '--auto-tls',
    ]
    this.#flags = [...flagsOf(cluster, plan), ...listen, ...flags]
    this.#program = program
    this.#report = report
  }

  get peerUrl(): string {
    return `http://127.0.0.1:${this.port}`
  }

  restoreBumped(file: string): Promise<void> {
    const bump = [`--bump-revision=${BUMP}`, '--mark-compacted']
    return restore({ program: this.#program, file }, [...this.#flags, ...bump])
  }

  start(flags: readonly string[] = []): void {
    const process = startMember({
      program: this.#program,
      flags: [...this.#flags, ...flags],
      onLine: ({ text, msg }) => {
        if (msg === TRANSFERRED) this.#report.count('snapshots installed from a leader')
        this.log.push(text)
        if (this.log.length > 2 * KEPT_LINES) this.log.splice(0, KEPT_LINES)
      },
    })
    this.#process = process
    this.#mayEnd = false
    // It never rejects.
    this.#expectToRun(process).catch(() => {})
  }

  async #expectToRun(process: MemberProcess): Promise<void> {
    const exit = await process.exited
    if (this.#process === process && !this.#mayEnd)
      this.#report.violation('no unexpected exit', `${this.name} exited: ${describeExit(exit)}`)
  }

  upgrade(): void {
    this.#program = memberProgram()
  }

  async kill(): Promise<void> {
    this.#mayEnd = true
    this.#process?.kill('SIGKILL')
    await this.#process?.exited
  }

  async stop(): Promise<void> {
    this.#mayEnd = true
    const process = this.#process
    if (process === null) return
    process.kill('SIGTERM')
    const insist = setTimeout(() => {
      const details = `${this.name} still runs ${STOP_TIMEOUT_MS / 1000} s after SIGTERM`
      this.#report.violation('graceful shutdown', details)
      process.kill('SIGKILL')
    }, STOP_TIMEOUT_MS)
    const exit = await process.exited
    clearTimeout(insist)
    if (exit.code !== 0)
      this.#report.violation(
        'graceful shutdown',
        `${this.name} received SIGTERM: ${describeExit(exit)}`,
      )
  }

  pause(): void {
    this.#process?.kill('SIGSTOP')
  }

  resume(): void {
    this.#process?.kill('SIGCONT')
  }
}
