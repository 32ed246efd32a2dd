/** Writes keys and records which writes were acknowledged. */
import type { EtcdClient } from '@coracle/etcd-client'

export interface Writer {
  /** The acknowledged writes, which the cluster must not lose. */
  readonly acknowledged: ReadonlyMap<string, string>
  /** The number of failed attempts that were retried. */
  readonly retries: number
  /**
   * Puts a key, retrying round-robin across members until it is acknowledged. Retries are
   * idempotent, because the value is the same. Rejects with the last error on timeout.
   */
  put(key: string, value: string): Promise<void>
}

const TRY_MS = 1_000
const GIVE_UP_MS = 15_000

export function createWriter(clients: readonly EtcdClient[]): Writer {
  const acknowledged = new Map<string, string>()
  let retries = 0
  let turn = 0
  return {
    acknowledged,
    get retries() {
      return retries
    },
    async put(key, value) {
      const deadline = performance.now() + GIVE_UP_MS
      for (;;) {
        const client = clients[turn++ % clients.length] as EtcdClient
        try {
          await client.put(key, value, { timeoutMs: TRY_MS })
          acknowledged.set(key, value)
          return
        } catch (error) {
          if (performance.now() > deadline)
            throw new Error(`no member acknowledged ${key} within ${GIVE_UP_MS / 1000} s`, {
              cause: error,
            })
          retries += 1
        }
      }
    },
  }
}
