/**
 * A simulated client connection with network latency. It can also drop, delay or duplicate
 * requests.
 */
import { type CallOptions, Code, type EtcdClient } from '@coracle/etcd-client'
import {
  type Carrier,
  clientOver,
  type Connection,
  type Environment,
  findLocalMember,
  type LocalMember,
  type Metadata,
  type Method,
  NotSentError,
  type PendingCall,
  type Stream,
  unlessAborted,
} from '@coracle/etcd-client/internal'
import { EtcdError } from '@coracle/etcd-protocol/errors'
import type { Methods } from '@coracle/etcd-protocol/wire'
import { steadyEnvironment } from '@coracle/simulator/internal'
import type { Member, RunningCluster, World } from './virtual-cluster.ts'

/**
 * The state of the simulated network:
 * - `open`: traffic flows normally.
 * - `refused`: existing connections are reset, and new connections are refused.
 * - `silent`: no traffic is delivered, so requests hang.
 */
type NetworkState = 'open' | 'refused' | 'silent'

interface Target {
  readonly running: RunningCluster | null
}

const FAULTS = ['request lost', 'answer lost', 'request late', 'request repeated'] as const
/** Time after which the client closes an unresponsive connection. */
const KEEPALIVE_MS = 20_000
/**
 * Probability that the simulated local replica catches up with the cluster when a client reads from
 * it. The value is low so that tests often read stale data.
 */
const CATCH_UP_PROBABILITY = 0.02
const LOST = new EtcdError(Code.UNAVAILABLE, 'the connection was lost')

export class VirtualLink implements Carrier, Connection {
  readonly endpoint = 'virtual'
  readonly client: EtcdClient
  /** One-way network latency in milliseconds. Random jitter adds up to 20% per message. */
  readonly delayMs: number
  /** The probability of injecting a fault into each request, from 0 to 1. */
  faults = 0
  /** Simulated clock skew, added to the client's wall clock. */
  skewMs = 0
  /**
   * Set to false to simulate a client crash. Responses are then no longer delivered, and the
   * client's timers stop firing.
   */
  isAlive = true
  /**
   * If true, simulates a client that runs in the same process as a cluster member. The client can
   * then read that member's data directly, and may see stale values.
   */
  hasLocalMember = false
  onRequest = (_fault: (typeof FAULTS)[number] | null): void => {}
  /**
   * A hook that runs once, before the next commit request is sent. Tests use it to inject an
   * operation between a transaction's reads and its commit.
   */
  beforeCommit: (() => Promise<unknown>) | null = null
  readonly #world: World
  readonly #cluster: Target
  readonly #streams = new Set<() => void>()
  #reach: NetworkState = 'open'
  #memberIndex: number
  /**
   * The last revision applied by the simulated local replica, and the cluster instance that it
   * belongs to. The revision becomes invalid when a restore replaces that instance.
   */
  #applied: { readonly running: unknown; readonly revision: number } | null = null

  constructor(world: World, cluster: Target, delayMs: number) {
    this.#world = world
    this.#cluster = cluster
    this.#memberIndex = world.random.whole(0, 8)
    this.delayMs = delayMs
    const steady = steadyEnvironment(world.clock, world.random)
    const environment: Environment = {
      ...steady,
      date: () => Math.floor(steady.now()) + this.skewMs,
      schedule: (task) => steady.schedule(() => this.isAlive && task()),
      every: (intervalMs, task) => steady.every(intervalMs, () => this.isAlive && task()),
    }
    this.client = clientOver(this, { environment })
  }

  set reach(reach: NetworkState) {
    this.#reach = reach
    if (reach === 'refused') for (const cancel of this.#streams) cancel()
  }

  ready(): Connection | null {
    return this.findMember() === undefined ? null : this
  }

  findLocalMember(): LocalMember | null {
    const local = this.hasLocalMember && this.isAlive ? this.findMember() : undefined
    const member = local === undefined ? null : findLocalMember(local.client)
    if (member === null || member.revision === null) return null
    const { running } = this.#cluster
    const apply = (): number => {
      this.#applied = { running, revision: member.revision ?? 0 }
      return this.#applied.revision
    }
    if (this.#applied?.running !== running || this.#world.random.chance(CATCH_UP_PROBABILITY))
      apply()
    const findRevision = (): number | null =>
      this.#cluster.running === running ? (this.#applied?.revision ?? 0) || null : null
    return {
      get revision() {
        return findRevision()
      },
      isCurrent: false,
      catchUp: async () => {
        const travel = (): Promise<boolean> =>
          this.#networkDelay().then(
            () => true,
            () => false,
          )
        const catchUp = (): Promise<boolean> =>
          unlessAborted(member.catchUp(), local?.exited).catch(() => false)
        const isDone = (await travel()) && (await catchUp()) && (await travel())
        return isDone && this.#cluster.running === running && apply() > 0
      },
      get: (keys, revision) => member.get(keys, revision),
      scan: (range, revision) => member.scan(range, revision),
    }
  }

  connect(): Promise<void> {
    return Promise.reject(new NotSentError('cannot connect to virtual (refused)'))
  }

  abandon(): void {
    this.#memberIndex++
  }

  async close(): Promise<void> {}

  call(method: Method, request: Uint8Array, metadata: Metadata): PendingCall {
    return { response: this.#exchange(method, request, metadata), cancel() {} }
  }

  open(method: Method, metadata: Metadata): Stream {
    const { client, exited } = this.findMember() as Member
    const opened = this.#networkDelay().then(() => client.raw.open(toPath(method), once(metadata)))
    // Runs `action` once the stream is open. A failure to open is ignored here, because `next()`
    // reports it to the caller.
    const use = (action: (stream: Awaited<typeof opened>) => void): void => {
      opened.then(action).catch(() => {})
    }
    const cancel = (): void => {
      this.#streams.delete(cancel)
      use((stream) => stream.close())
    }
    this.#streams.add(cancel)
    return {
      send: (request) => use((stream) => stream.send(method.requests.decode(request))),
      next: async () => {
        try {
          return await unlessAborted(
            opened.then((stream) => stream.next()),
            exited,
          )
        } finally {
          await this.#networkDelay()
        }
      },
      cancel,
    }
  }

  async #exchange(method: Method, request: Uint8Array, metadata: Metadata): Promise<object> {
    const { clock, random } = this.#world
    const { client, exited } = this.findMember() as Member
    const { running } = this.#cluster
    const deliver = (): Promise<object> => unlessAborted(execute(), exited)
    const execute = async (): Promise<object> => {
      if (this.#cluster.running !== running) throw LOST
      const [path, message] = [toPath(method), method.requests.decode(request)]
      if (method.kind === 'unary') return await client.raw.call(path, message, once(metadata))
      using stream = await client.raw.open(path, once(metadata))
      stream.send(message)
      return (await stream.next()) ?? Promise.reject(LOST)
    }
    const fault = random.chance(this.faults) ? random.pick(FAULTS) : null
    this.onRequest(fault)
    const { beforeCommit } = this
    if (beforeCommit !== null && isCommit(method, request)) {
      this.beforeCommit = null
      await beforeCommit()
    }
    await this.#networkDelay()
    try {
      if (fault === null) return await deliver()
      if (fault === 'request late')
        clock.after(random.exponential(20 * this.delayMs), () => {
          deliver().catch(() => {})
        })
      else if (fault !== 'request lost') await Promise.allSettled([deliver()])
      if (fault !== 'request repeated') throw LOST
      // Simulate a duplicated request. If the second delivery fails, report a lost connection. The
      // real error would imply that the request had no effect, although the first delivery may have
      // succeeded.
      return await deliver().catch(() => Promise.reject(LOST))
    } finally {
      await this.#networkDelay()
    }
  }

  async #networkDelay(): Promise<void> {
    const { clock, random } = this.#world
    await clock.sleep(this.delayMs * (1 + random.next() / 5))
    for (const since = clock.now; this.#reach === 'silent' && clock.now < since + KEEPALIVE_MS;)
      await clock.sleep(100)
    if (!this.isAlive) await new Promise(() => {})
    if (this.#reach !== 'open') throw LOST
  }

  /** Returns the member that will receive the next request. */
  findMember(): Member | undefined {
    const members = this.#cluster.running?.members.filter(({ isRunning }) => isRunning) ?? []
    return this.#reach === 'refused' ? undefined : members[this.#memberIndex % members.length]
  }
}

function isCommit({ route }: Method, request: Uint8Array): boolean {
  const has = (text: string): boolean => Buffer.from(request).includes(text)
  // Identify commit requests by the internal keys that they contain. A normal commit contains a
  // session key. A commit that deletes expired rows contains expiry index keys instead.
  return route.endsWith('/Txn') && (has('/.sessions/') || (has('._expiry/') && has('/.deleted/')))
}

function toPath({ route }: Method): keyof Methods {
  return route.slice(1) as keyof Methods
}

function once(metadata: Metadata): CallOptions {
  return { metadata, retry: false, waitForReady: false }
}
