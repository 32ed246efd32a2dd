import { type ClusterOptions, recoverMember, type Member, startMember } from '@coracle/cluster'
import { rejectionOf } from '@coracle/raft-core/internal'
import { DatabaseMachine } from '../harness/database-machine.ts'
import { SimulatedHost } from '../harness/host.ts'
import type { View } from '../harness/invariants.ts'
import { succeeds } from '../harness/requests.ts'
import { encodeWrite, SequenceMachine } from '../harness/sequence-machine.ts'
import { ELECTION_MS, TICK_MS, type World } from './world.ts'

/** A host that runs a `@coracle/cluster` member. */
export class Host extends SimulatedHost<Member<number>, World> {
  zone: string | undefined
  /** The error code that the member's process exited with, or null if it did not fail. */
  errorCode: string | null = null
  /** Warnings and errors that the member has logged since it last started. */
  warnings: string[] = []
  /**
   * Whether the cluster is allowed to reject this host. Scenarios set this flag when they
   * misconfigure the host on purpose.
   */
  mayBeRejected = false
  /**
   * The address of the recovered host, while this host may bootstrap a new cluster without it. An empty
   * read is ignored only in that new cluster.
   */
  mayBootstrapWithout: string | null = null
  #stateMachine = this.#openMachine()
  #options: ClusterOptions = {}

  /** The running member, or null while it is starting, closing or stopped. */
  get member(): Member<number> | null {
    return this.running
  }

  get view(): View | null {
    const { member } = this
    return member && { ...member.node.status(), clusterId: member.health().clusterId }
  }

  write(write: number): Promise<boolean> {
    return succeeds(this.member?.node.propose(encodeWrite(write)))
  }

  async read(): Promise<readonly number[] | null> {
    const { member, mayBootstrapWithout } = this
    if (member === null) return null
    const found = await this.#stateMachine.read(member.node)
    if (mayBootstrapWithout === null || found?.length !== 0) return found
    const { peers } = member.node.status().membership
    return peers.some(({ address }) => address === mayBootstrapWithout) ? found : null
  }

  start(options: ClusterOptions, onServing?: (member: Member<number>) => void): void {
    const { world, address } = this
    this.#options = options
    this.errorCode = null
    this.warnings = []
    this.#stateMachine = this.#openMachine()
    this.disk.isLogOnly = world.capabilities.hasSyncPoints
    this.launch({
      main: async (process, ready) => {
        const member = await startMember({
          stateMachine: this.#stateMachine,
          storage: this.disk.open(),
          address,
          network: process.clusterNetwork(),
          zone: this.zone,
          environment: process.environment,
          tickMs: TICK_MS,
          electionTicks: ELECTION_MS / TICK_MS,
          requestTimeoutTicks: 12,
          snapshotEntries: world.plan.snapshotEntries,
          keepEntries: 2,
          // Effectively disable automatic voter replacement, because rollouts must work without it.
          replaceAfterMs: 1_000 * ELECTION_MS,
          handOver: true,
          log: ({ level, type, message }) => {
            if (level !== 'info') this.warnings.push(message)
            world.record(`event: ${type}`, `${address}: ${message}`)
          },
          ...options,
        })
        if (!process.isAlive()) return null
        ready(member)
        world.record('event: serving', `${address} (${member.node.id})`)
        onServing?.(member)
        return await member.stopped
      },
      exited: (cause) => cause instanceof Error && this.#failed(cause),
    })
  }

  /** Starts the stopped member with its previous options. */
  restart(): void {
    this.start(this.#options)
  }

  async close(): Promise<void> {
    const { member } = this
    this.world.record('operator: close', this.address)
    this.running = null
    await member?.close()
    this.crash()
  }

  /** Makes the stopped member the only member of its cluster. */
  async recover(): Promise<void> {
    await recoverMember({ storage: this.disk.open(), stateMachine: this.#openMachine() })
  }

  #openMachine(): SequenceMachine | DatabaseMachine {
    const { world, database } = this
    return world.capabilities.hasSyncPoints
      ? new DatabaseMachine(world, database)
      : new SequenceMachine(world)
  }

  #failed(cause: Error): void {
    this.warnings.push(cause.message)
    this.errorCode = 'code' in cause ? String(cause.code) : cause.name
    this.world.record(`ending: ${this.errorCode}`, `${this.address}: ${cause.message}`)
    const isRejection = rejectionOf(cause) || ['WRONG_STORAGE', 'REMOVED'].includes(this.errorCode)
    if (!this.mayBeRejected || !isRejection)
      this.world.violated('no unexpected stop', `${this.address} stopped: ${String(cause)}`)
  }
}
