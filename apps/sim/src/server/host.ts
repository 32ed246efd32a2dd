import { type Storage, StorageError } from '@coracle/raft-core'
import { rejectionOf } from '@coracle/raft-core/internal'
import * as server from '@coracle/server/startup'
import { VirtualDisk, VirtualFiles } from '@coracle/simulator/internal'
import { SimulatedHost } from '../harness/host.ts'
import type { Process } from '../harness/process.ts'
import type { ClientPort } from './client-port.ts'
import { type Flags, type Machine, type Member, runServer } from './member.ts'
import { ELECTION_MS, TICK_MS, type World } from './world.ts'

export const DATA_DIR = '/data'
const LOG_DIR = server.storageLocation({ dataDir: DATA_DIR })
const STATE_DIR = server.stateLocation({ dataDir: DATA_DIR })

export interface HostObserver {
  onListen(host: Host, port: ClientPort): void
  onServePeers(port: ClientPort, download: () => Promise<boolean>): void
  onReady(member: Member): void
}

/** A machine whose supervisor restarts the server after each exit or crash. */
export class Host extends SimulatedHost<Member, World> {
  readonly name: string
  /** The flags for the next start, or null while the operator has stopped the server. */
  flags: Flags | null = null
  /** Matches the startup errors that the operator's last mistake may cause. */
  expectedExit: RegExp | null = null
  /** The latest warning or startup error. */
  complaint = ''
  /** The small files in the data directory, by path. */
  smallFiles: Map<string, string> = new Map()
  /** Null while the server does not listen for clients. */
  port: ClientPort | null = null
  readonly #observer: HostObserver | undefined
  #hasLog = false
  #shutdown = new AbortController()

  constructor(world: World, name: string, observer?: HostObserver) {
    super(world, name)
    this.name = name
    this.#observer = observer
    this.#register()
  }

  get url(): string {
    return `http://${this.address}:2380`
  }

  /** Starts or restarts the server. */
  start(flags: Flags): void {
    this.crash()
    this.flags = flags
    this.complaint = ''
    this.#run(flags)
  }

  stop(): void {
    this.flags = null
    this.crash()
  }

  /** Sends SIGTERM. The supervisor starts the server again after it has exited. */
  shutDown(): void {
    if (this.isUp) this.#shutdown.abort()
  }

  /** Starts the server again after a crash, unless the operator has stopped it. */
  resume(): void {
    if (this.flags !== null && !this.isUp) this.#run(this.flags)
  }

  override crash(): void {
    super.crash()
    this.port = null
  }

  override wipe(): void {
    this.stop()
    super.wipe()
    this.smallFiles = new Map()
    this.#hasLog = false
  }

  override copyDiskTo(target: Host): void {
    super.copyDiskTo(target)
    target.smallFiles = new Map(this.smallFiles)
    target.#hasLog = this.#hasLog
  }

  override moveTo(address: string): void {
    this.stop()
    super.moveTo(address)
    this.#register()
  }

  /** The data directory for an offline tool, or for a process that may crash during a write. */
  filesFor(process: Process | null): server.Files {
    const { world } = this
    const step = async (): Promise<void> => {
      await world.clock.sleep(world.random.exponential(world.plan.diskMs))
      if (process !== null) await new Promise<void>((go) => world.network.deliver(process, go))
    }
    const write = async (change: () => unknown): Promise<void> => {
      await step()
      change()
      const mayCrash = process !== null && world.hasFaults
      if (mayCrash && world.random.chance(world.plan.crashAfterWrite)) this.#reboot()
      await step()
    }
    return {
      exists: (path) =>
        [LOG_DIR, STATE_DIR].includes(path) ? this.#hasLog : this.smallFiles.has(path),
      read: (path) => new TextEncoder().encode(this.smallFiles.get(path)),
      replace: (path, text) => write(() => this.smallFiles.set(path, text)),
      remove: (path) => write(() => this.smallFiles.delete(path)),
      empty: () => write(() => this.#deleteData()),
    }
  }

  async openLog(createIfMissing: boolean): Promise<Storage> {
    this.#hasLog ||= createIfMissing
    if (!this.#hasLog)
      throw new StorageError('CORRUPT', 'the Raft log is missing', { location: LOG_DIR })
    return this.disk.open()
  }

  #reboot(): void {
    this.crash()
    this.world.clock.after(100 + this.world.random.next() * 3_000, () => this.resume())
  }

  #deleteData(): void {
    const { clock, random, disk: conditions } = this.world
    this.disk = new VirtualDisk({ clock, random, conditions, injected() {} })
    this.files = new VirtualFiles({ clock, random, conditions, injected() {} })
    this.#hasLog = false
  }

  #register(): void {
    const { address } = this
    this.world.network.dns.records.set(this.url, () => [address])
  }

  #run(flags: Flags): void {
    const { world } = this
    const settings: Flags = {
      name: this.name,
      'data-dir': DATA_DIR,
      'initial-advertise-peer-urls': this.url,
      'auto-join': world.plan.autoJoin,
      'heartbeat-interval': TICK_MS,
      'election-timeout': ELECTION_MS,
      'snapshot-count': world.plan.snapshotEntries,
      'snapshot-catchup-entries': 2,
      // Compaction by age reads the system clock.
      'auto-compaction-retention': '0',
      ...flags,
    }
    const { signal } = (this.#shutdown = new AbortController())
    this.launch({
      main: async (process, ready) =>
        runServer(settings, {
          process,
          signal,
          files: this.filesFor(process),
          openStorage: (_config, { createIfMissing }) => this.openLog(createIfMissing),
          openState: () => (world.plan.isDurable ? this.openFiles() : null),
          log: this.#createLog(),
          onListen: (port) => {
            if (!process.isAlive()) return
            this.port = port
            if (port !== null) this.#observer?.onListen(this, port)
          },
          onServePeers: (download) => {
            if (process.isAlive() && this.port) this.#observer?.onServePeers(this.port, download)
          },
          onReady: (member) => {
            this.#observer?.onReady(member)
            ready(member)
          },
        }),
      exited: (cause) => {
        this.#reboot()
        if (signal.aborted && (cause === undefined || cause === signal.reason)) return
        this.complaint = String(cause)
        world.record('exit', `${this.name}: ${this.complaint}`)
        const isRejection = cause instanceof server.DirectoryError || rejectionOf(cause)
        if (!isRejection || !this.expectedExit?.test((cause as Error).message))
          world.violated('no unexpected stop', `${this.name} stopped: ${this.complaint}`)
      },
    })
  }

  #createLog(): Machine['log'] {
    const logAt =
      (level: string) =>
      (...parts: unknown[]): void => {
        const text = parts.map((part) => JSON.stringify(part)).join(' ')
        if (level === 'warn') this.complaint = text
        this.world.record(`${level}: ${String(parts.at(-1))}`, `${this.name} ${text}`)
      }
    return { debug() {}, info: logAt('info'), warn: logAt('warn'), error: logAt('error') } as never
  }
}
