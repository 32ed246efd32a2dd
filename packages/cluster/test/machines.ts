import { memoryDisk } from '@coracle/storage-memory'
import { eventually, virtualTime } from '@coracle/test-clock'
import { type MemoryNetwork, memoryNetwork } from '@coracle/transport-memory'
import { expect, onTestFinished } from 'vitest'
import {
  type ClusterOptions,
  inProcessNetwork,
  type LogEvent,
  type Network,
  type Member,
} from '../src/index.ts'
import { start } from './support.ts'

/** A simulated host whose address and disk persist across member restarts. */
export class Machine {
  readonly address: string
  readonly events: LogEvent[] = []
  /** Disk writes block until this promise resolves. */
  sync: Promise<void> = Promise.resolve()
  readonly #options: ClusterOptions
  #disk = memoryDisk({ sync: () => this.sync })
  #member: Member<number> | undefined

  constructor(address: string, options: ClusterOptions) {
    this.address = address
    this.#options = options
  }

  get member(): Member<number> {
    if (this.#member === undefined) throw new Error(`${this.address} has not started`)
    return this.#member
  }

  get warnings(): string {
    return this.events.flatMap(({ level, message }) => (level === 'info' ? [] : message)).join('\n')
  }

  async start(options: ClusterOptions = {}): Promise<Member<number>> {
    const { address } = this
    const log = (event: LogEvent): number => this.events.push(event)
    this.#member = await start({ ...this.#options, address, storage: this.open(), log, ...options })
    return this.#member
  }

  /** Starts a member that is expected to wait. Returns a function that kills it. */
  startWaiting(options: ClusterOptions = {}): () => Promise<void> {
    const killed = new AbortController()
    const outcome = this.start({ ...options, signal: killed.signal }).catch((error) => error)
    // Hooks run in reverse order, and the hook of `start` waits for the outcome.
    onTestFinished(() => killed.abort())
    return async () => {
      killed.abort()
      expect(await outcome).toBe(killed.signal.reason)
    }
  }

  open(): NonNullable<ClusterOptions['storage']> {
    this.#disk.crash()
    return this.#disk.open()
  }

  wipe(): void {
    this.#disk = memoryDisk({ sync: () => this.sync })
  }
}

/**
 * Doubles the tick interval and halves the tick counts. The timeouts keep their default durations,
 * but the tests have fewer ticks to simulate.
 */
const TIMING = { tickMs: 200, electionTicks: 5, requestTimeoutTicks: 35 }

type Five = readonly [Machine, Machine, Machine, Machine, Machine]

interface Fleet {
  readonly transports: MemoryNetwork
  readonly network: Network
  readonly machines: readonly [...Five, Machine]
}

/** Creates machines a to f and starts the first three as the initial members. */
export async function startFleet(options: ClusterOptions = {}): Promise<Fleet> {
  const transports = memoryNetwork({ environment: virtualTime() })
  const shared = {
    network: inProcessNetwork(transports),
    founders: ['a', 'b', 'c'],
    ...TIMING,
    ...options,
  }
  const machines = ['a', 'b', 'c', 'd', 'e', 'f'].map((address) => new Machine(address, shared))
  await startAll(machines.slice(0, 3))
  return { transports, network: shared.network, machines: machines as [...Five, Machine] }
}

export async function startAll(
  machines: readonly Machine[],
  options?: ClusterOptions,
): Promise<void> {
  await Promise.all(machines.map((machine) => machine.start(options)))
}

export async function closeAll(machines: readonly Machine[]): Promise<void> {
  await Promise.all(machines.map(({ member }) => member.close()))
}

/** Returns the voter addresses as seen by this machine. */
export function votersAt({ member }: Machine): string {
  const voters = member.health().members.filter(({ role }) => role !== 'learner')
  return voters
    .map(({ address }) => address)
    .sort()
    .join('')
}

export function findLeader(machines: readonly Machine[]): Promise<Machine> {
  return eventually(() => {
    const leader = machines.find(({ member }) => member.health().leader === member.node.id)
    expect(leader).toBeDefined()
    return leader!
  })
}
