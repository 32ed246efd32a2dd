/** Keeps a key in the store for as long as this process runs, as for service discovery. */
import { Code, type EtcdClient } from '@coracle/etcd-client'
import {
  AbortScope,
  checkOptions,
  checkType,
  isClientShutdown,
  omitUndefined,
} from '@coracle/etcd-client/internal'
import { type Lock, type RegisterOptions, settingsOf } from './options.ts'
import { SHORT_RELEASE_MS, waitForDeletion } from './queue-entry.ts'
import type { LocalStore, StoreLease } from './store.ts'
import { hasStoreCode, isAbortOf, retryWhileFull } from './waiting.ts'

/**
 * Puts a key with a lease, and puts it again whenever the lease is lost or the key is deleted. The
 * key expires if this process crashes or is partitioned for longer than the TTL.
 *
 * Retries indefinitely if the cluster is unavailable or full. When the signal aborts, deletes the
 * key and resolves, after at most one second. Rejects if a request fails permanently, for example
 * because the client, its in-process server or the store was closed.
 *
 * @example
 * ```ts
 * await register(etcd, `instances/${name}`, address, { signal })
 * ```
 */
export async function register(
  etcd: EtcdClient | LocalStore,
  key: string,
  value: string,
  options: RegisterOptions = {},
): Promise<void> {
  checkType('key', key, 'string')
  checkType('value', value, 'string')
  if (key === '') throw new RangeError('key must not be empty')
  checkOptions('options', options, ['ttl', 'onError', 'signal'])
  const { signal = new AbortController().signal, ...others } = options
  const target = settingsOf(etcd, omitUndefined(others))(key)
  try {
    while (!signal.aborted) await registerUntilLost(target, value, signal)
  } catch (error) {
    if (!isAbortOf(signal, error)) throw error
  }
}

/** Keeps the key attached to one lease. Resolves when that lease is lost. */
async function registerUntilLost(target: Lock, value: string, stop: AbortSignal): Promise<void> {
  const { etcd, clock, name: key, ttl, report } = target
  const lease = await retryWhileFull(clock, () => etcd.lease(ttl, { signal: stop }), stop, report)
  using scope = new AbortScope(stop, lease.ended)
  const { signal } = scope
  const success = [{ put: key, value, lease: lease.id }, { get: key }]
  const put = () => etcd.txn({ compare: [], success, failure: [] }, { signal })
  try {
    for (;;) {
      const { results, revision } = await retryWhileFull(clock, put, signal, report)
      const createRevision = results[1]?.[0]?.createRevision ?? revision
      await waitForDeletion(target, { key, createRevision, revision }, signal)
    }
  } catch (error) {
    const isLost = lease.ended.aborted || hasStoreCode(error, Code.NOT_FOUND)
    if (stop.aborted || !isLost) throw error
    // A store that has stopped also ends its leases. The next request reports that.
    if (lease.ended.reason?.code === 'STOPPED' || isClientShutdown(lease.ended.reason)) return
    report('the lease was lost, so the key will be registered again', error)
  } finally {
    // A lease that has ended may still hold the key. Leave it, so that the key does not disappear
    // before the next lease takes it over.
    if (!lease.ended.aborted) await revoke(target, lease)
  }
}

/** Waits only briefly, so that an outage does not delay a shutdown. */
async function revoke({ clock, report }: Lock, lease: StoreLease): Promise<void> {
  const revoked = lease.revoke({ timeoutMs: SHORT_RELEASE_MS }).catch((error: unknown) => {
    report(`the key was not deleted, so it will expire after its TTL of ${lease.ttl} s`, error)
  })
  using waiting = new AbortScope()
  await Promise.race([revoked, clock.sleepOrThrow(SHORT_RELEASE_MS, waiting.signal)])
}
