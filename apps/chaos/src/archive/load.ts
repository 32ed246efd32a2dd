/**
 * Runs a mixed write workload and samples the cluster state. Request failures are expected, because
 * members are killed.
 */
import { createHash } from 'node:crypto'
import { setTimeout } from 'node:timers/promises'
import { ClientError, type EtcdClient } from '@coracle/etcd-client'
import { BACKUP_KEYS, parseBackupStatus } from '@coracle/etcd-protocol/internal'
import type { KeyValue } from '@coracle/kv-state-machine'
import type { Random } from '../random.ts'
import { until } from '../until.ts'

/** Maps each sampled revision to a hash of all key-value pairs at that revision. */
export type Samples = ReadonlyMap<number, string>

const KEYS = 200

export function digest(pairs: readonly KeyValue[]): string {
  const hash = createHash('sha256')
  for (const { key, value, createRevision, modRevision, version, lease } of pairs)
    hash
      .update(`${[key.length, value.length, createRevision, modRevision, version, lease].join()};`)
      .update(key)
      .update(value)
  return hash.digest('hex')
}

export async function runLoad(
  client: EtcdClient,
  random: Random,
  signal: AbortSignal,
): Promise<Samples> {
  const samples = new Map<number, string>()
  const key = (): string => `keys/${random.between(0, KEYS)}`
  const value = (): string => String(random.next()).repeat(random.pick([0, 1, 10, 100]))
  const repeat = async (pauseMs: number, work: () => Promise<unknown>): Promise<void> => {
    while (!signal.aborted) {
      await work().catch((error: unknown) => {
        if (!(error instanceof ClientError)) throw error
      })
      await setTimeout(pauseMs)
    }
  }
  await Promise.all([
    ...Array.from({ length: 4 }, () => repeat(10, () => client.put(key(), value()))),
    repeat(50, () =>
      client.txn({ success: [{ delete: { prefix: key() } }, { put: 'txn', value: value() }] }),
    ),
    repeat(100, async () => {
      const lease = await client.leases.grant(random.between(2, 5))
      for (let count = random.between(0, 3); count > 0; count--)
        await client.put(key(), value(), { lease })
      if (random.next() < 0.5) await client.leases.revoke(lease)
    }),
    repeat(2_000, async () => {
      const name = `name-${random.between(0, 1e9)}`
      await client.put(name, '', { lease: await client.leases.grant(random.between(3_000, 4_000)) })
      await client.roles.add(name)
      await client.users.add({ name, password: null })
    }),
    repeat(100, async () => {
      const revision = Math.max(1, (await client.range('txn')).revision - random.between(0, 20))
      samples.set(revision, digest((await client.range({ prefix: '' }, { revision })).pairs))
    }),
  ])
  return samples
}

export async function untilSaved(client: EtcdClient): Promise<number> {
  const { revision } = await until('a write succeeds', () => client.put('last', ''))
  return await until('the archive has the last write', async () => {
    const status = parseBackupStatus((await client.get(BACKUP_KEYS.status))?.text ?? '')
    return status !== null && status.revision >= revision && revision
  })
}
