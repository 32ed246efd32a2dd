/** Modifies rows and jobs using `@coracle/tables` transactions. */
import { ClientError, type EtcdClient } from '@coracle/etcd-client'
import { type Key as RowKey, TablesError } from '@coracle/tables'
import { changeJobs, ConflictError, fetchDeadIds, writeRow } from '@coracle/tables/internal'
import { ConsoleError, toFailure } from '../failure.ts'
import { formatKey, parseKey } from '../key-text.ts'
import type { Caller, Handlers } from '../operation.ts'
import { openReader } from './databases.ts'
import { parseCursor } from './reads.ts'

/**
 * Creates a client that sends `metadata`, including the user's token, with every RPC. A dedicated
 * client is needed because `@coracle/tables` does not accept per-request metadata.
 */
export type Connect = (metadata: Readonly<Record<string, string>>) => EtcdClient

export function tableChanges(
  connect: Connect,
): Handlers<'putRow' | 'changeDeadJob' | 'changeDeadJobs' | 'cancelJob'> {
  async function change<Result>(
    database: string,
    { options }: Caller,
    action: (etcd: EtcdClient, prefix: string) => Promise<Result>,
  ): Promise<Result> {
    await using etcd = connect(options.metadata ?? {})
    return await action(etcd, parseKey(database).toString()).catch(explain)
  }
  return {
    async putRow({ database, key, value, ...edit }, caller) {
      const bytes = value === null ? null : Buffer.from(value, 'base64')
      await change(database, caller, (etcd, prefix) =>
        writeRow(etcd, prefix, { ...edit, key: JSON.parse(key) as RowKey, value: bytes }),
      )
      return null
    },
    async changeDeadJob({ database, queue, ...job }, caller) {
      const changed = await change(database, caller, (etcd, prefix) =>
        changeJobs(etcd, prefix, queue, [job]),
      )
      return checkChanged(changed, 'The job was already retried or discarded.')
    },
    async cancelJob({ database, queue, id, dueAt, group }, caller) {
      const job = { verb: 'cancel', id, dueAt, ...(group !== undefined && { group }) } as const
      const changed = await change(database, caller, (etcd, prefix) =>
        changeJobs(etcd, prefix, queue, [job]),
      )
      return checkChanged(changed, 'The job was already started or discarded.')
    },
    async changeDeadJobs({ database, queue, verb, revision, after }, caller) {
      const query = { queue, revision, after: parseCursor(after) }
      const { ids, next } = await fetchDeadIds(openReader(database, caller), query)
      const jobs = ids.map((id) => ({ verb, id }))
      await change(database, caller, (etcd, prefix) => changeJobs(etcd, prefix, queue, jobs))
      return { next: next && formatKey(next) }
    },
  }
}

function checkChanged(count: number, conflict: string): null {
  if (count === 0) throw new ConsoleError('conflict', conflict)
  return null
}

/** Rethrows a transaction error with its outcome. */
function explain(error: unknown): never {
  if (error instanceof TablesError && error.code === 'OUTCOME_UNKNOWN') {
    const cause = error.cause instanceof ClientError ? toFailure(error.cause).message : ''
    throw new ConsoleError(
      'unavailable',
      `The cluster has not confirmed the change. ${cause}`.trim(),
      'unknown',
    )
  }
  if (error instanceof TablesError && error.code === 'TIMEOUT')
    throw new ConsoleError('unavailable', 'The cluster did not respond in time.')
  const isPermanentError = [ConflictError, TablesError, TypeError, RangeError].some(
    (type) => error instanceof type,
  )
  if (!isPermanentError) throw error
  throw new ConsoleError(
    error instanceof ConflictError ? 'conflict' : 'invalid',
    (error as Error).message,
  )
}
