import type { Environment } from '../environment.ts'
import type { NodeId, Peer } from '../types.ts'
import { OUTAGE_MS, quote, type Warn } from '../warnings.ts'

/** A moving member can be rejected briefly. With the default backoff, these attempts take two seconds. */
const REJECTED_ATTEMPTS = 7
/** A misconfigured peer keeps retrying, unlike most stray callers. */
const REJECTED_CALLS = 20

const HANDSHAKE_REJECTED = 'HANDSHAKE_REJECTED'
/** Node's codes for failed TLS handshakes, and OpenSSL's for invalid certificates. */
const TLS_CODE = /^ERR_SSL_|^EPROTO$|CERT|CRL|^UNABLE_TO_|^INVALID_(?:CA|PURPOSE)$/
const CHECK_OPTIONS =
  'Check the ids and addresses, and that all members use the same transport, cluster name and CA'

/**
 * Creates the error for a handshake that one side has rejected.
 *
 * @internal
 */
export function handshakeError(why: string): Error {
  return Object.assign(new Error(why), { code: HANDSHAKE_REJECTED })
}

/**
 * Returns why an inbound TLS handshake failed. Node reports a rejected certificate as a reset connection.
 *
 * @internal
 */
export function tlsFailure(error: Error, socket: { readonly authorizationError?: unknown }): Error {
  const { authorizationError } = socket
  return typeof authorizationError === 'string'
    ? handshakeError(`invalid certificate: ${authorizationError}`)
    : error
}

/** Whether the other side is running, but retrying will not help. */
function isRejection(reason: unknown): boolean {
  const { code } = Object(reason) as { readonly code?: unknown }
  return code === HANDSHAKE_REJECTED || TLS_CODE.test(String(code))
}

type Problem = 'rejected' | 'unreachable' | 'dropped'

/** The failures since a peer last connected. */
interface Failures {
  sinceMs?: number
  rejections: number
  readonly reported: Set<Problem>
}

/**
 * Warns once about each connection problem that needs an operator. It tracks only members, so unknown
 * callers can cause at most one warning until a peer connects.
 */
export class ConnectionWarnings {
  readonly #id: NodeId
  readonly #clock: Pick<Environment, 'now'>
  readonly #warn: Warn
  #peers = new Map<NodeId, Failures>()
  #rejectedCalls = 0

  constructor(id: NodeId, clock: Pick<Environment, 'now'>, warn: Warn) {
    this.#id = id
    this.#clock = clock
    this.#warn = warn
  }

  setPeers(members: readonly Peer[]): void {
    this.#peers = new Map(members.map(({ id }) => [id, this.#peers.get(id) ?? noFailures()]))
  }

  connected(peer: NodeId): void {
    if (!this.#peers.has(peer)) return
    this.#peers.set(peer, noFailures())
    this.#rejectedCalls = 0
  }

  failed({ id, address }: Peer, reason: unknown): void {
    const failures = this.#peers.get(id)
    if (failures === undefined || failures.reported.has('rejected')) return
    failures.sinceMs ??= this.#clock.now()
    if (isRejection(reason)) failures.rejections += 1
    const problem = `cannot connect to ${quote(id)} at ${quote(address)} (${quote(reason)})`
    if (failures.rejections >= REJECTED_ATTEMPTS)
      this.#report(id, 'rejected', `${problem}. ${CHECK_OPTIONS}`)
    else if (this.#clock.now() - failures.sinceMs >= OUTAGE_MS)
      this.#report(
        id,
        'unreachable',
        `${problem}, and has tried for ${OUTAGE_MS / 60_000} minutes. Start that member, check the network, or replace it`,
      )
  }

  droppedMessage(peer: NodeId, why: string): void {
    this.#report(
      peer,
      'dropped',
      `cannot send a message to ${quote(peer)} (${why}). Check the transport's maxMessageBytes`,
    )
  }

  /** For failures that the caller cannot report, because it sees only a closed connection. */
  rejectedCaller(remote: string, reason: unknown): void {
    // A mistake usually affects both directions, and the outbound warning can name the peer.
    if (!isRejection(reason) || [...this.#peers.values()].some(({ rejections }) => rejections > 0))
      return
    this.#rejectedCalls += 1
    if (this.#rejectedCalls !== REJECTED_CALLS) return
    this.#warn(
      `node ${this.#id} keeps rejecting connections, most recently from ${remote} (${quote(reason)}). If the caller is a member, check its certificate and transport options`,
    )
  }

  #report(peer: NodeId, kind: Problem, message: string): void {
    const reported = this.#peers.get(peer)?.reported
    if (reported === undefined || reported.has(kind)) return
    reported.add(kind)
    this.#warn(`node ${this.#id} ${message}`)
  }
}

function noFailures(): Failures {
  return { rejections: 0, reported: new Set() }
}
