/**
 * Keeps copied leases alive on an etcd target during a migration. Clients send keep-alives only to
 * the source cluster, so the copies would otherwise expire.
 */
import { sleepOrThrow } from '@coracle/backup/internal'
import { ClientError, Code, type EtcdClient } from '@coracle/etcd-client'
import { fromBigInt, toSafeInteger } from '@coracle/etcd-protocol'
import { splitIntoChunks } from './tasks.ts'

const CHECK_INTERVAL_MS = 200
const RENEWALS_PER_TTL = 4
const RENEWALS_IN_FLIGHT = 1_000

export class LeaseRenewer {
  readonly #client: EtcdClient
  /** Next renewal time by lease ID. */
  readonly #due = new Map<bigint, number>()

  constructor(client: EtcdClient) {
    this.#client = client
  }

  add(id: bigint): void {
    this.#due.set(id, 0)
  }

  async run(signal: AbortSignal): Promise<never> {
    await this.renewAll(signal)
    for (;;) {
      await sleepOrThrow(CHECK_INTERVAL_MS, signal)
      const now = performance.now()
      const ids: bigint[] = []
      for (const [id, due] of this.#due) if (due <= now) ids.push(id)
      await this.#renew(ids, signal)
    }
  }

  /**
   * Renews all leases. etcd lists them in expiry order, so the leases closest to expiry are renewed
   * first.
   */
  async renewAll(signal: AbortSignal): Promise<void> {
    await this.#renew(await this.#client.leases.list({ signal }), signal)
  }

  async #renew(ids: readonly bigint[], signal: AbortSignal): Promise<void> {
    for (const some of splitIntoChunks(ids, RENEWALS_IN_FLIGHT)) {
      using stream = await this.#client.raw.open('etcdserverpb.Lease/LeaseKeepAlive', { signal })
      const sentAt = performance.now()
      for (const id of some) {
        this.#due.delete(id)
        stream.send({ ID: fromBigInt(id) })
      }
      for (const id of some) {
        const response = await stream.next()
        if (response === null)
          throw new ClientError({
            code: Code.UNAVAILABLE,
            message: 'the new cluster closed the keep-alive stream',
          })
        const ttlMs = 1_000 * toSafeInteger(response.TTL)
        if (ttlMs > 0) this.#due.set(id, sentAt + ttlMs / RENEWALS_PER_TTL)
      }
    }
  }
}
