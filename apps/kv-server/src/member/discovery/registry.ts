/**
 * Implements etcd's v3 discovery protocol, in which the initial members register with a separate
 * cluster.
 */
import { posix } from 'node:path'
import { OperatorError } from '../../base/operator-error.ts'
import type { DiscoveryService } from '../config/discovery.ts'
import type { InitialMember } from '../config/initial-cluster.ts'
import { type Endpoints, type EndpointsOptions, openEndpoints, sleepOrThrow } from './endpoints.ts'

/** Uses the same key layout as etcd, for compatibility. */
const PREFIX = '/_etcd/registry'

const FIRST_PAUSE_MS = 100
const MAX_PAUSE_MS = 2_000

/**
 * Registers this member and waits for the other initial members to register. Returns one
 * `name=url[,name=url]` entry per member, in registration order. Rejects with an
 * {@link OperatorError} on failure, or with the abort reason if cancelled.
 */
export async function discoverByRegistry(
  service: DiscoveryService,
  itself: InitialMember,
  { log, signal }: EndpointsOptions,
): Promise<readonly string[]> {
  await using endpoints = await openEndpoints(service, { log, signal })
  const registry = new Registry(service.token, endpoints)
  const ownKey = registry.toMemberKey(itself)
  // Check that the cluster is not already full before registering, so that a rejected member does
  // not leave its key behind.
  await registry.find(ownKey)
  await registry.register(itself)
  let known = 0
  for (let pauseMs = FIRST_PAUSE_MS; ; pauseMs = Math.min(2 * pauseMs, MAX_PAUSE_MS)) {
    const { size, entries } = await registry.find(ownKey)
    if (entries.length !== known)
      log.info({ members: entries }, `found ${entries.length} of ${size} members`)
    if (entries.length === size) return entries
    // Reset the backoff when a member registers, because other members are likely to register soon.
    if (entries.length !== known) pauseMs = FIRST_PAUSE_MS
    known = entries.length
    await sleepOrThrow(pauseMs, signal)
  }
}

interface Found {
  readonly size: number
  /** The first `size` registered members, in registration order. */
  readonly entries: readonly string[]
}

class Registry {
  readonly #directory: string
  readonly #endpoints: Endpoints

  constructor(token: string, endpoints: Endpoints) {
    this.#directory = posix.join(PREFIX, token)
    this.#endpoints = endpoints
  }

  toMemberKey({ nodeId }: InitialMember): string {
    return `${this.#members}${nodeId}`
  }

  /**
   * Lists the registered members. Rejects with an {@link OperatorError} if the cluster is full and
   * does not include this member.
   */
  async find(ownKey: string): Promise<Found> {
    const size = await this.#size()
    const { pairs } = await this.#endpoints.send((client, options) =>
      client.range({ prefix: this.#members }, { ...options, sortBy: 'createRevision' }),
    )
    // As in etcd, invalid values are ignored.
    const members = pairs
      .map(({ keyText, text }) => ({ key: keyText.trim(), value: text.trim() }))
      .filter(({ value }) => value.includes('='))
    const entries = members.slice(0, size)
    if (entries.length === size && !entries.some(({ key }) => key === ownKey))
      throw refused(
        'cluster is full',
        `${size} members had registered at ${this.#members} before this one`,
      )
    return { size, entries: entries.map(({ value }) => value) }
  }

  /** Registration is idempotent, because a member may restart during bootstrap. */
  async register(itself: InitialMember): Promise<void> {
    const value = itself.peerUrls
      .map((url) => `${itself.name}=${url}`)
      .toSorted()
      .join(',')
    const key = this.toMemberKey(itself)
    const putIfAbsent = {
      compare: [{ key, createRevision: 0 }],
      success: [{ put: key, value }],
      failure: [{ get: key }],
    }
    const { results } = await this.#endpoints.send((client, options) =>
      client.txn(putIfAbsent, options),
    )
    const found = results[0]?.[0]?.text ?? value
    if (found !== value)
      throw refused('duplicate member', `${key} is ${found}, and this member is ${value}`)
  }

  get #members(): string {
    return `${this.#directory}/members/`
  }

  async #size(): Promise<number> {
    const key = `${this.#directory}/_config/size`
    const pair = await this.#endpoints.send((client, options) => client.get(key, options))
    if (pair === null) throw refused('size key not found', `put the number of members at ${key}`)
    const { text } = pair
    const size = /^\+?\d{1,9}$/.test(text) ? Number(text) : 0
    if (size > 0) return size
    throw refused('size key is bad', `${key} must be the number of members, not '${text}'`)
  }
}

/** Builds an error from etcd's message and a hint. */
function refused(reason: string, hint: string): OperatorError {
  return new OperatorError(`failed to join discovery cluster (discovery: ${reason}): ${hint}`)
}
