/**
 * Overwrites realistically sized values fast enough to trigger segment rotation, garbage collection
 * and snapshot transfers.
 */
import { setTimeout } from 'node:timers/promises'
import type { Operation } from '@coracle/etcd-client'
import type { Cluster } from '../cluster.ts'
import { randomFrom } from '../random.ts'
import { type Report, Violation } from '../report.ts'
import { backOff } from './back-off.ts'
import { OBJECTS, summaryOf } from './listing.ts'
import { valueFor } from './values.ts'

interface Kind {
  readonly prefix: string
  readonly keys: number
  readonly keysPerWrite: number
  /** Possible value sizes, in bytes. */
  readonly sizes: readonly number[]
}

/** About 20 MB in total. */
export const KINDS: readonly Kind[] = [
  {
    prefix: `${OBJECTS}small/`,
    keys: 3_000,
    keysPerWrite: 100,
    sizes: [0, 1, 300, 2_000, 2_000, 3_500],
  },
  {
    prefix: `${OBJECTS}medium/`,
    keys: 200,
    keysPerWrite: 4,
    sizes: [4_096, 7_000, 16_384, 65_536],
  },
  {
    prefix: `${OBJECTS}large/`,
    keys: 16,
    keysPerWrite: 1,
    sizes: [131_072, 262_145, 900_000, 1_500_000],
  },
]

/** Write rate per object kind. */
const BYTES_PER_MS = 600
const DELETED_SHARE = 0.1

/** The last acknowledged put or delete of a key. Only puts have a `summary`. */
interface Written {
  readonly revision: number
  readonly summary: string | undefined
}

export async function rewriteObjects(
  cluster: Cluster,
  report: Report,
  signal: AbortSignal,
): Promise<void> {
  const writers = KINDS.map(async (kind) => {
    const write = writerOf(kind, cluster)
    while (!signal.aborted) {
      const bytes = (await write().catch(backOff)) ?? 0
      report.count('bytes of values written', bytes)
      await setTimeout(bytes / BYTES_PER_MS)
    }
  })
  await Promise.all(writers)
}

/**
 * Returns a function that writes one batch, verifies the previous values and returns the number of
 * bytes written.
 */
function writerOf(
  { prefix, keys, keysPerWrite, sizes }: Kind,
  cluster: Cluster,
): () => Promise<number> {
  const random = randomFrom(keys)
  const acknowledged = new Map<string, Written>()
  /** Keys for which a delete request failed but may still take effect. */
  const doubtful = new Set<string>()
  return async () => {
    const first = random.between(0, keys)
    const writes = Array.from({ length: keysPerWrite }, (_, i) => {
      const key = `${prefix}${(first + 7 * i) % keys}`
      return {
        key,
        value: random.next() < DELETED_SHARE ? null : valueFor(key, random.pick(sizes)),
      }
    })
    const success = writes.map(({ key, value }): Operation =>
      value === null ? { delete: key, previous: true } : { put: key, value, previous: true },
    )
    const { revision, answers } = await cluster
      .anyClient()
      .txn({ success })
      .catch((error: unknown) => {
        for (const { key, value } of writes) if (value === null) doubtful.add(key)
        throw error
      })
    for (const [at, { key, value }] of writes.entries()) {
      const answer = answers[at]
      const [previous] =
        answer !== undefined && 'previous' in answer ? [answer.previous].flat() : []
      const expected = acknowledged.get(key)
      const found = previous && summaryOf(previous)
      const isLater = previous
        ? previous.modRevision > (expected?.revision ?? 0)
        : doubtful.has(key)
      if (!isLater && found !== expected?.summary)
        throw new Violation(
          'no lost write',
          `${key} had ${found ?? 'nothing'}, not ${expected?.summary ?? 'nothing'}`,
        )
      const summary =
        value === null ? undefined : summaryOf({ keyText: key, value, modRevision: revision })
      acknowledged.set(key, { revision, summary })
    }
    return writes.reduce((sum, { value }) => sum + (value?.length ?? 0), 0)
  }
}
