/** Writes the changes of a put-back. */
import { ClientError, type Condition, type EtcdClient, type Operation } from '@coracle/etcd-client'
import { BackupError, describe } from '../base/error.ts'
import { CLOSED_CATALOG } from './databases.ts'

export interface ApplyOptions {
  /** Stops it, as a kill would. */
  readonly signal?: AbortSignal | undefined
  /** Is told of the number of keys that each transaction has written. */
  readonly count?: ((keys: number) => void) | undefined
}

export interface Step {
  /** Only a catalog is a step though it stays as it is. */
  readonly type: 'create' | 'change' | 'delete' | 'keep'
  readonly key: Buffer
  readonly value: Uint8Array | undefined
  /** When the plan was made; 0 for a missing key. */
  readonly modRevision: number
  /** For a catalog: the prefix of its database. */
  readonly database: Buffer | null
}

/** The default limits of etcd, with room for the conditions. */
const TXN_OPERATIONS = 128
const TXN_BYTES = 1 << 20

/**
 * Rows and their indexes do not fit into one transaction. So the catalog of each database that changes is
 * closed first and written last, and no service sees or builds on a state in between, even after a kill.
 */
export async function applySteps(
  client: EtcdClient,
  { steps, revision }: { readonly steps: readonly Step[]; readonly revision: number },
  { signal, count }: ApplyOptions,
): Promise<void> {
  const changes = steps.filter(({ type }) => type !== 'keep')
  const catalogs = steps.filter(
    ({ database }) => database !== null && changes.some(({ key }) => startsWith(key, database)),
  )
  let hasWritten = false
  const commit = async (compare: Condition[], success: Operation[]): Promise<number> => {
    const outcome = await client.txn({ compare, success }, { signal }).catch((cause: unknown) => {
      const isUntouched = cause instanceof ClientError && cause.outcome === 'not-applied'
      throw isUntouched && !hasWritten ? cause : unfinished(describe(cause), cause)
    })
    if (!outcome.succeeded) throw hasWritten ? unfinished(CHANGED) : changed()
    hasWritten = true
    return outcome.revision
  }
  const closed: Step[] = []
  for (const catalog of catalogs) {
    // A commit of `tables` always puts a key, so this also notices deletions.
    const untouched = { key: { prefix: catalog.database as Buffer }, is: '<' } as const
    const modRevision = await commit(
      [{ ...untouched, modRevision: revision + 1 }, toCondition(catalog)],
      [{ put: catalog.key, value: CLOSED_CATALOG }],
    )
    closed.push({ ...catalog, modRevision })
  }
  const others = changes.filter(({ database }) => database === null)
  for (const batch of splitIntoTransactions([...others, ...closed])) {
    await commit(batch.map(toCondition), batch.map(toOperation))
    count?.(batch.length)
  }
}

const CHANGED = 'a key has changed since the preview'

function changed(): BackupError {
  const advice = 'stop those who write under the prefix, and repeat it'
  return new BackupError('CHANGED', `${CHANGED}, so nothing was put back: ${advice}`)
}

function unfinished(reason: string, cause?: unknown): BackupError {
  const message = `only some keys may have been put back (${reason}): repeat it, with the same moment`
  return new BackupError('UNFINISHED', message, { cause })
}

function toCondition({ key, modRevision }: Step): Condition {
  return { key, modRevision }
}

function toOperation({ key, value }: Step): Operation {
  return value === undefined ? { delete: key } : { put: key, value }
}

function* splitIntoTransactions(steps: readonly Step[]): Generator<readonly Step[]> {
  let batch: Step[] = []
  let bytes = 0
  for (const step of steps) {
    const size = 2 * step.key.length + (step.value?.length ?? 0)
    if (batch.length === TXN_OPERATIONS || (batch.length > 0 && bytes + size > TXN_BYTES)) {
      yield batch
      batch = []
      bytes = 0
    }
    batch.push(step)
    bytes += size
  }
  if (batch.length > 0) yield batch
}

function startsWith(key: Buffer, prefix: Buffer): boolean {
  return key.subarray(0, prefix.length).equals(prefix)
}
