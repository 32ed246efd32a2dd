import type { Operation } from '@coracle/linearizability'
import type { Consistency, LogIndex, NodeId } from '@coracle/raft-core'
import type { Cluster } from './cluster.ts'
import { failSimulation } from '../environment/fail-simulation.ts'
import type { Random } from '../environment/random.ts'
import { didNotHappen, type Recorded } from '../observers/observer.ts'
import type { Plan } from '../plan.ts'
import { numbered } from '../machine/observed-machine.ts'
import type { AnyWorkload, Load } from '../workload/workload.ts'

export interface ClientsParts {
  readonly cluster: Cluster
  readonly plan: Plan
  readonly random: Random
  readonly workload: AnyWorkload
  readonly recorded: (recorded: Recorded) => void
}

/** A workload that generates this many consecutive reads is assumed to be read-only. */
const MAX_DRAWS = 1_000

/** Simulated clients that send random requests to random nodes and record the operation history. */
export class Clients {
  readonly #parts: ClientsParts
  readonly #load: Load
  readonly #urgency: Random
  #number = 0
  #isOver = false

  constructor(parts: ClientsParts) {
    this.#parts = parts
    this.#urgency = parts.random.derive('urgency')
    const { reads, keys, maxValueLength } = parts.plan
    this.#load = { reads, keys, maxValueLength }
    for (let client = 1; client <= parts.plan.clients; client++)
      this.#work(client).catch(failSimulation)
  }

  /** Stops sending requests. In-flight requests still complete. */
  stop(): void {
    this.#isOver = true
  }

  async #work(client: number): Promise<void> {
    const { cluster, plan, random } = this.#parts
    let seen: LogIndex = 0
    for (;;) {
      await cluster.clock.sleep(random.exponential(plan.thinkMs))
      if (this.#isOver) return
      const id = this.#pickNode()
      const input = this.#draw()
      if (this.#isRead(input) && random.chance(plan.weakReads))
        seen = Math.max(seen, (await this.#readLess(id, this.#drawConsistency(seen))) ?? 0)
      else if (this.#isRead(input))
        seen = Math.max(seen, (await this.#read(client, id, input)) ?? 0)
      else {
        const more = Array.from({ length: random.whole(1, plan.burst) - 1 }, () => this.#draw())
        const writes = [input, ...more].filter((other) => !this.#isRead(other))
        const written = await Promise.all(writes.map((write) => this.#write(client, id, write)))
        seen = Math.max(seen, ...written.map((index) => index ?? 0))
      }
    }
  }

  /** Picks a random node, preferring current members. */
  #pickNode(): NodeId {
    const { cluster, random } = this.#parts
    const { members, ids } = cluster
    return random.pick(members.length > 0 && random.chance(0.9) ? members : ids)
  }

  /** Proposes a random command. Resolves with its index, or null if it failed. */
  write(id: NodeId): Promise<number | null> {
    for (let draws = 0; draws < MAX_DRAWS; draws++) {
      const input = this.#draw()
      if (!this.#isRead(input)) return this.#write(0, id, input)
    }
    throw new TypeError('a workload must draw commands, not only reads')
  }

  /** Requests a linearizable read index. Resolves with null on failure. */
  async read(id: NodeId): Promise<number | null> {
    const asked = await this.#parts.cluster.host(id).request(
      'read',
      0,
      (node) => node.read(),
      (index) => ({ index, term: 0 }),
    )
    return asked?.answer ?? null
  }

  /** Sends a read of each consistency. Even a node that is far behind satisfies the weak ones. */
  readAtEveryConsistency(id: NodeId): void {
    if (this.#isOver) return
    const levels = [
      'linearizable',
      { atLeast: 0 },
      { maxLagMs: this.#parts.plan.safetyMs },
    ] as const
    for (const consistency of levels) this.#readLess(id, consistency).catch(failSimulation)
  }

  /**
   * Picks a random consistency level: either a minimum log index that the read must reflect, or a
   * maximum staleness.
   */
  #drawConsistency(seen: LogIndex): Consistency {
    const { random, plan } = this.#parts
    if (random.chance(0.5)) return { atLeast: random.chance(0.9) ? seen : seen + 1 }
    return { maxLagMs: random.pick([0, 1, 20, plan.safetyMs / 100, plan.safetyMs / 25]) }
  }

  /** Waits for a read index without querying the state machine. */
  async #readLess(id: NodeId, consistency: Consistency): Promise<LogIndex | null> {
    const asked = await this.#parts.cluster.host(id).request(
      'read',
      0,
      (node) => node.read({ consistency }),
      (index) => ({ index, term: 0 }),
      { consistency },
    )
    return asked?.answer ?? null
  }

  /** Waits for the read index, then queries the state machine. A failed read is not recorded. */
  async #read(client: number, id: NodeId, input: unknown): Promise<LogIndex | null> {
    const calledAt = this.#now
    const host = this.#parts.cluster.host(id)
    const { machine } = host
    const asked = await host.request(
      'read',
      0,
      async (node) => {
        const index = await node.read()
        return { index, output: machine?.query?.(input) }
      },
      ({ index }) => ({ index, term: 0 }),
    )
    const answer = asked?.answer ?? null
    if (answer !== null) this.#record(0, { input, calledAt, output: answer.output, client })
    return answer?.index ?? null
  }

  async #write(client: number, id: NodeId, input: unknown): Promise<number | null> {
    const { cluster, plan, workload } = this.#parts
    this.#number += 1
    const number = this.#number
    const calledAt = this.#now
    const command = numbered(number, workload.encode(input))
    const isUrgent = this.#urgency.chance(plan.urgentWrites ?? 0)
    const asked = await cluster.host(id).request(
      'propose',
      number,
      (node) => node.propose(command, { isUrgent }),
      (applied) => applied,
      { isUrgent },
    )
    if (asked === null || didNotHappen(asked.ending)) return null
    this.#record(number, { input, calledAt, output: asked.answer?.result, client })
    return asked.answer?.index ?? null
  }

  #draw(): unknown {
    const { workload, random } = this.#parts
    return workload.draw(random, this.#load, this.#number + 1)
  }

  #isRead(input: unknown): boolean {
    return this.#parts.workload.isRead?.(input) ?? false
  }

  /** The current time, rounded to microseconds to keep histories readable. */
  get #now(): number {
    return Math.round(this.#parts.cluster.clock.now * 1000) / 1000
  }

  #record(number: number, operation: Omit<Operation<unknown, unknown>, 'returnedAt'>): void {
    const isAnswered = operation.output !== undefined
    const returnedAt = isAnswered ? this.#now : Number.POSITIVE_INFINITY
    this.#parts.recorded({ number, operation: { ...operation, returnedAt } })
  }
}
