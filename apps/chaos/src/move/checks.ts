/** What clients can observe of a switch, independent of what the command reports. */
import { createHash } from 'node:crypto'
import type { EtcdClient } from '@coracle/etcd-client'
import { Violation } from '../report.ts'
import { until } from '../until.ts'
import { repeat } from './repeat.ts'

export interface Clients {
  readonly old: EtcdClient
  readonly next: EtcdClient
}

const PROBE = 'probe'

/**
 * Writes to both clusters during the switch. Resolves with the milliseconds from the last acknowledgement of the
 * old one to the first of the new one.
 */
export async function measurePause(
  { old, next }: Clients,
  switchOver: () => Promise<unknown>,
): Promise<number> {
  let lastAt = performance.now()
  let first: { readonly revision: number; readonly at: number } | null = null
  await using atOld = repeat(10, async () => {
    await old.put(PROBE, '')
    lastAt = performance.now()
  })
  await using atNew = repeat(10, async () => {
    first ??= { revision: (await next.put(PROBE, '')).revision, at: performance.now() }
  })
  await switchOver()
  const { revision, at } = await until('the new cluster accepts a write', () =>
    Promise.resolve(first),
  )
  await Promise.all([atOld, atNew].map((probe) => probe[Symbol.asyncDispose]()))
  const last = await revisionOf(old)
  if (revision !== last + 1)
    throw new Violation(
      'revisions continue',
      `the old cluster ends at ${last}, the new one begins at ${revision}`,
    )
  return Math.ceil(at - lastAt)
}

export async function revisionOf(client: EtcdClient): Promise<number> {
  return (await client.range(PROBE)).revision
}

/** Resolves with a description of the content. Rejects if keys, their revisions or the leases differ. */
export async function checkEqual({ old, next }: Clients): Promise<string> {
  const [original, copy] = await Promise.all([contentOf(old), contentOf(next)])
  if (original !== copy)
    throw new Violation('the clusters are equal', `old: ${original}; new: ${copy}`)
  return copy
}

async function contentOf(client: EtcdClient): Promise<string> {
  const hash = createHash('sha256')
  let keys = 0
  for await (const { pairs } of client.pages({ prefix: '' }, { pageSize: 50_000 }))
    for (const { keyText, value, createRevision, modRevision, version, lease } of pairs) {
      if (keyText === PROBE) continue
      hash.update([keyText, createRevision, modRevision, version, lease].join()).update(value)
      keys += 1
    }
  const leases = BigInt64Array.from(await client.leases.list()).sort()
  return `${keys} keys and ${leases.length} leases (${hash.update(leases).digest('hex').slice(0, 12)})`
}
