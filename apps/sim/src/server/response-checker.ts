import { toSafeInteger } from '@coracle/etcd-protocol'
import type { ResponseHeader } from '@coracle/etcd-protocol/wire'
import { type AccessState, type Permission, permits, readAccess, SECRET } from './access.ts'
import type { Caller, ClientPort } from './client-port.ts'
import type { World } from './world.ts'

/**
 * The state that a response must include: the cluster's when the request was sent, or when the member
 * started. With `local after timeout`, the member's own state is enough once the request has timed out.
 * With `local`, it is always enough, but includes everything that the member applied before a restart,
 * unless it has lost its disk, and the data with it.
 */
export type Freshness = 'linearizable' | 'serializable' | 'local after timeout' | 'local'

/** A lower bound of the server's request timeout. */
const TIMEOUT_MS = 5_000

/** Checks a response. `header` is null if the response does not report the member's state. */
export type Check = (header: ResponseHeader | null, needed: Permission) => void

/** The highest revision, access version and term so far. */
interface Marks {
  revision: number
  version: number
  term: number
}

interface ClusterHistory {
  /** The latest state that any member has applied. */
  readonly applied: Omit<Marks, 'term'>
  /** Every applied access state by version, with the revision at which it began. */
  readonly states: Map<number, AccessState & { readonly revision: number }>
  /** What each member has reported, and the access version that it has applied. */
  readonly members: Map<string, Marks>
}

/**
 * Checks two invariants of the client API:
 *
 * - `monotonic responses`: a member never reports a lower revision or term than before, nor a lower
 *   revision than its cluster had when the member started.
 * - `authorized access`: a write was permitted when it was applied. A response was permitted in the
 *   state that it had to include, or in a later state that existed before the response.
 */
export class ResponseChecker {
  readonly #world: World
  /** By name. A rebuilt or restored cluster has a new name, and therefore no history. */
  readonly #clusters = new Map<string, ClusterHistory>()
  readonly #appliedAtStart = new WeakMap<ClientPort, ClusterHistory['applied']>()
  /** The disk with which each member last started. */
  readonly #disks = new WeakMap<Marks, object>()

  constructor(world: World) {
    this.#world = world
  }

  /** Records the states that a member applies, because a failed request can still change them. */
  follow(port: ClientPort, disk: object): void {
    const { stateMachine } = port
    const { applied, states, member } = this.#historyOf(port)
    if (this.#disks.get(member) !== disk) member.version = 0
    this.#disks.set(member, disk)
    const observe = (): void => {
      const state = { ...readAccess(stateMachine), revision: stateMachine.revision }
      if (!states.has(state.version)) states.set(state.version, state)
      applied.revision = Math.max(applied.revision, state.revision)
      applied.version = Math.max(applied.version, state.version)
      member.version = Math.max(member.version, state.version)
    }
    observe()
    this.#appliedAtStart.set(port, { ...applied })
    // A member calls `reset` after it has installed a snapshot.
    stateMachine.followAuth({ reset: observe, credentialsChanged() {} })
    stateMachine.followWork((work) => (succeeded) => {
      observe()
      if (!succeeded || work.type !== 'put' || Buffer.compare(work.request.key, SECRET) !== 0)
        return
      const caller = Buffer.from(work.request.value).toString() as Caller
      if (!permits(readAccess(stateMachine), caller, 'secret'))
        this.#world.violated('authorized access', `${port.id} applies a write of ${caller}`)
    })
  }

  /** Call this when a request is sent. Returns the check for its responses. */
  expect(port: ClientPort, caller: Caller, request: string, freshness: Freshness): Check {
    const world = this.#world
    const { applied, states, member } = this.#historyOf(port)
    const sentAtMs = world.clock.now
    const own = { ...member }
    const cluster = {
      ...applied,
      ...(freshness !== 'linearizable' && this.#appliedAtStart.get(port)),
    }
    return (header, needed) => {
      const isLate = world.clock.now > sentAtMs + TIMEOUT_MS
      const isLocal = freshness === 'local' || (freshness === 'local after timeout' && isLate)
      const minRevision = Math.max(own.revision, cluster.revision)
      const minVersion = Math.max(own.version, isLocal ? 0 : cluster.version)
      const revision = toSafeInteger(header?.revision ?? 0)
      const term = toSafeInteger(header?.raft_term ?? 0)
      const response = `${port.id} responds to ${caller} at revision ${revision}, term ${term}`
      world.record(`response: ${request}`, response)
      if (header !== null && (revision < minRevision || term < own.term))
        world.violated(
          'monotonic responses',
          `${request}: ${response}, after revision ${minRevision}, term ${own.term}`,
        )
      member.revision = Math.max(member.revision, revision)
      member.term = Math.max(member.term, term)
      const all = [...states.values()]
      const earlier = all.filter((state) => state.revision < revision)
      const first = Math.max(minVersion, ...earlier.map(({ version }) => version))
      if (!all.some((state) => state.version >= first && permits(state, caller, needed)))
        world.violated('authorized access', `${request}: ${response}, without permission`)
    }
  }

  #historyOf({ cluster, id }: ClientPort): ClusterHistory & { readonly member: Marks } {
    const history: ClusterHistory = this.#clusters.get(cluster) ?? {
      applied: { revision: 0, version: 0 },
      states: new Map(),
      members: new Map(),
    }
    const member = history.members.get(id) ?? { revision: 0, version: 0, term: 0 }
    this.#clusters.set(cluster, history)
    history.members.set(id, member)
    return { ...history, member }
  }
}
