/** The keep-alive loop of `coracle lease keep-alive`. */
import { setTimeout } from 'node:timers/promises'
import { ClientError, Code, type EtcdClient } from '@coracle/etcd-client'

/**
 * Keep-alive intervals and timeouts, as fractions of the lease TTL. They leave enough time to try
 * three endpoints before the lease expires.
 */
const RENEW_AFTER = 1 / 3
const RETRY_AFTER = 1 / 12
const RETRY_TIMEOUT = 1 / 4
/**
 * Cap the renewal delay at one day. A TTL may be years, but Node's timers overflow after 24 days.
 */
const MAX_WAIT_MS = 86_400_000

/** Yields the TTL after each renewal. Throws if the lease is not found or may have expired. */
export async function* renewals(etcd: EtcdClient, id: bigint): AsyncIterable<number> {
  let ttl = await etcd.leases.renew(id)
  for (;;) {
    const ttlMs = Math.min(ttl * 1_000, MAX_WAIT_MS)
    const deadline = performance.now() + ttl * 1_000
    yield ttl
    await setTimeout(ttlMs * RENEW_AFTER)
    const done = new AbortController()
    const { signal } = done
    const retries = setTimeout(ttlMs * RETRY_AFTER, null, { signal }).then(() =>
      renewBefore(deadline, () =>
        etcd.leases.renew(id, { signal, timeoutMs: ttlMs * RETRY_TIMEOUT }),
      ),
    )
    // Race the original keep-alive request against the retries. On a slow cluster, every retry may
    // time out while the original request still succeeds.
    const first = renewBefore(deadline, () =>
      etcd.leases.renew(id, { signal, timeoutMs: Infinity }),
    )
    ttl = await Promise.race([first, retries]).finally(() => done.abort())
  }
}

async function renewBefore(deadline: number, renew: () => Promise<number>): Promise<number> {
  for (;;) {
    try {
      return await renew()
    } catch (cause) {
      const { code } = cause instanceof ClientError ? cause : { code: null }
      if (code !== Code.DEADLINE_EXCEEDED && code !== Code.UNAVAILABLE) throw cause
      if (performance.now() < deadline) continue
      const reason = (cause as ClientError).message
      throw new Error(`the lease may have expired: no renewal within its TTL: ${reason}`, { cause })
    }
  }
}
