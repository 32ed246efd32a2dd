import { StorageError } from '@coracle/raft-core'
import * as server from '@coracle/server/startup'
import { VirtualDisk } from '@coracle/simulator/world'
import { SimulatedHost } from '../harness/host.ts'
import type { Process } from '../harness/process.ts'
import { type Flags, type Member, runServer } from './member.ts'
import { peerClientOf } from './peer-port.ts'
import { ELECTION_MS, TICK_MS, type World } from './world.ts'

export const DATA_DIR = '/data'
const LOG_DIR = server.storageLocation({ dataDir: DATA_DIR })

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
  #hasLog = false

  constructor(world: World, name: string) {
    super(world, name)
    this.name = name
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

  /** Starts the server again after a crash, unless the operator has stopped it. */
  resume(): void {
    if (this.flags !== null && !this.isUp) this.#run(this.flags)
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
      exists: (path) => (path === LOG_DIR ? this.#hasLog : this.smallFiles.has(path)),
      read: (path) => new TextEncoder().encode(this.smallFiles.get(path)),
      replace: (path, text) => write(() => this.smallFiles.set(path, text)),
      remove: (path) => write(() => this.smallFiles.delete(path)),
      empty: () => write(() => this.#deleteLog()),
    }
  }

  async openLog(createIfMissing: boolean): ReturnType<server.FirstStartContext['openStorage']> {
    this.#hasLog ||= createIfMissing
    if (!this.#hasLog)
      throw new StorageError('CORRUPT', 'the Raft log is missing', { location: LOG_DIR })
    return this.disk.open()
  }

  #reboot(): void {
    this.crash()
    this.world.clock.after(100 + this.world.random.next() * 3_000, () => this.resume())
  }

  #deleteLog(): void {
    const { clock, random, disk: conditions } = this.world
    this.disk = new VirtualDisk({ clock, random, conditions, injected() {} })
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
      ...flags,
    }
    this.launch({
      main: async (process, onReady) =>
        runServer(settings, { world, process, context: this.#contextOf(process), onReady }),
      exited: (cause) => {
        this.complaint = String(cause)
        world.record('exit', `${this.name}: ${this.complaint}`)
        if (!(cause instanceof server.DirectoryError) || !this.expectedExit?.test(cause.message))
          world.violated('no unexpected stop', `${this.name} stopped: ${this.complaint}`)
        this.#reboot()
      },
    })
  }

  #contextOf(process: Process): server.FirstStartContext {
    const logAt =
      (level: string) =>
      (...parts: unknown[]): void => {
        const text = parts.map((part) => JSON.stringify(part)).join(' ')
        if (level === 'warn') this.complaint = text
        this.world.record(`${level}: ${String(parts.at(-1))}`, `${this.name} ${text}`)
      }
    return {
      environment: process.environment,
      peerClient: peerClientOf(process),
      dns: { lookUpAddresses: (name) => process.lookUp(name), lookUpServices: async () => [] },
      files: this.filesFor(process),
      openStorage: (_config, { createIfMissing }) => this.openLog(createIfMissing),
      log: { info: logAt('info'), warn: logAt('warn') } as server.FirstStartContext['log'],
      signal: new AbortController().signal,
    }
  }
}
