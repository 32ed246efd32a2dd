/**
 * Replays source revisions on an etcd target. Transactions are pipelined, and guard conditions
 * ensure that they are applied in order.
 */
import type { Revision } from '@coracle/backup/internal'
import { ClientError, Code, type EtcdClient } from '@coracle/etcd-client'
import { fromBigInt, type Init, toSafeInteger } from '@coracle/etcd-protocol'
import type { Event, RequestOp, ResponseHeader, TxnRequest } from '@coracle/etcd-protocol/wire'
import { MigrationError, START_AGAIN } from '../operator/error.ts'
import { keyAfter } from './cluster.ts'
import {
  buildChain,
  buildTransaction,
  getKey,
  isDeletion,
  MAX_OPERATIONS,
  toOperation,
} from './transactions.ts'

const MAX_WINDOW = 1_024

export class EtcdWriter {
  readonly #client: EtcdClient
  /**
   * The maximum number of in-flight transactions. After each batch, the window is set to twice the
   * number of transactions that succeeded.
   */
  #window = 1

  constructor(client: EtcdClient) {
    this.#client = client
  }

  /**
   * Writes the revisions in order. Rejects with ABORTED if a revision conflicts with the target's
   * current data.
   */
  async write(revisions: readonly Revision[], signal: AbortSignal): Promise<void> {
    for (let at = 0; at < revisions.length;) {
      signal.throwIfAborted()
      const first = revisions[at] as Revision
      const chain = buildChain(revisions.slice(at, at + this.#window))
      const written =
        chain.length > 0 ? await this.#send(chain, first) : await this.#sendLarge(first)
      if (written === 0)
        throw new ClientError({
          code: Code.ABORTED,
          message: `revision ${first.number} does not apply to the new cluster`,
        })
      // Resize the window only if requests were reordered or the window was full.
      if (written < chain.length || written === this.#window)
        this.#window = Math.min(2 * written, MAX_WINDOW)
      at += written
    }
  }

  /**
   * Sends pipelined transactions and waits for all of them to settle. Returns the number of
   * revisions written.
   */
  async #send(chain: readonly Init<TxnRequest>[], first: Revision): Promise<number> {
    const calls = chain.map((request) => this.#client.raw.call('etcdserverpb.KV/Txn', request))
    // Wait for all requests to settle. Otherwise, an in-flight request could change the revision
    // after the caller reads it.
    await Promise.allSettled(calls)
    // Each transaction depends on the previous one, so all transactions after a failure also fail.
    // An unexpected revision number means that another client wrote to the target.
    const written = (await Promise.all(calls)).filter(({ succeeded }) => succeeded)
    for (const [at, { header }] of written.entries()) checkRevision(first.number + at, header)
    return written.length
  }

  /**
   * Replays a revision that is too large for a regular transaction. Deletions are combined into
   * range deletes or a lease revocation, to stay within etcd's request size limit.
   */
  async #sendLarge(revision: Revision): Promise<number> {
    const { events, number } = revision
    const puts = events.filter((event) => !isDeletion(event)).map(getKey)
    const isRange = (await this.#findRangeDeletion(events, puts)) !== null
    const lease = isRange || puts.length > 0 ? null : await this.#findRevokedLease(events)
    if (lease === null)
      return this.#send(
        [buildTransaction(revision, await this.#findOperations(events, puts))],
        revision,
      )
    const { header } = await this.#client.raw.call('etcdserverpb.Lease/LeaseRevoke', {
      ID: fromBigInt(lease),
    })
    checkRevision(number, header)
    return 1
  }

  async #findOperations(
    events: readonly Event[],
    puts: readonly Uint8Array[],
  ): Promise<readonly Init<RequestOp>[]> {
    if (events.length <= MAX_OPERATIONS) return events.map(toOperation)
    const range = await this.#findRangeDeletion(events, puts)
    if (range !== null) return [range]
    const half = events.length >> 1
    return [
      ...(await this.#findOperations(events.slice(0, half), puts)),
      ...(await this.#findOperations(events.slice(half), puts)),
    ]
  }

  /**
   * Returns a single range delete that is equivalent to `events`, or null if there is none. The
   * range must not contain any key in `puts`, because etcd rejects a transaction that both puts and
   * deletes a key.
   */
  async #findRangeDeletion(
    events: readonly Event[],
    puts: readonly Uint8Array[],
  ): Promise<Init<RequestOp> | null> {
    const keys = events.map(getKey)
    if (!events.every(isDeletion) || !isAscending(keys)) return null
    const range = { key: keys[0] as Uint8Array, range_end: keyAfter(keys.at(-1) as Uint8Array) }
    if (puts.some((key) => isAscending([range.key, key, range.range_end]))) return null
    const { count } = await this.#client.raw.call('etcdserverpb.KV/Range', {
      ...range,
      count_only: true,
    })
    return toSafeInteger(count) === keys.length ? { request_delete_range: range } : null
  }

  /** Finds the lease whose revocation would delete exactly these keys. */
  async #findRevokedLease(events: readonly Event[]): Promise<bigint | null> {
    const id = (await this.#client.get(getKey(events[0] as Event)))?.lease ?? 0n
    const lease = id === 0n ? null : await this.#client.leases.get(id, { keys: true })
    if (lease?.keys.length !== events.length) return null
    const keys = lease.keys.toSorted((a, b) => Buffer.compare(a, b))
    return keys.every((key, at) => Buffer.compare(key, getKey(events[at] as Event)) === 0)
      ? id
      : null
  }
}

function isAscending(keys: readonly Uint8Array[]): boolean {
  return keys.every((key, at) => at === 0 || Buffer.compare(keys[at - 1] as Uint8Array, key) < 0)
}

function checkRevision(revision: number, header: ResponseHeader | null | undefined): void {
  const written = toSafeInteger(header?.revision)
  if (written !== revision)
    throw new MigrationError(
      `revision ${revision} of the old cluster is ${written} in the new one: another client has written there, or a lease has expired; ${START_AGAIN}`,
    )
}
