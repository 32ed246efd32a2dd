/** Selects the member from which a command saves a snapshot. */
import { setTimeout as sleep } from 'node:timers/promises'
import {
  ClientError,
  Code,
  type EtcdClient,
  type EtcdClientOptions,
  etcdClient,
} from '@coracle/etcd-client'
import { notSupportedForLearner } from '@coracle/etcd-protocol/errors'
import { withEndpoint } from '../base/member-endpoint.ts'
import { isEtcdError } from './failure.ts'

/** Each endpoint is queried this long before the next, so that their order counts, but a silent one delays little. */
const HEAD_START_MS = 250

/** Returns a client of a member that has all acknowledged writes, which the caller must close. */
export async function findCurrentMember(clientOptions: EtcdClientOptions): Promise<EtcdClient> {
  const endpoints = [clientOptions.endpoints ?? []].flat()
  const members = endpoints.map((endpoint) => etcdClient(withEndpoint(clientOptions, endpoint)))
  const found = new AbortController()
  const { signal } = found
  let chosen: EtcdClient | undefined
  const checks = members.map(async (member, at) => {
    await sleep(at * HEAD_START_MS, null, { signal })
    // A linearizable read makes a member catch up, and fails on one that is isolated.
    await member.members.list({ signal })
    return member
  })
  try {
    return (chosen = await Promise.any(checks))
  } catch (failures) {
    const errors: readonly Error[] = (failures as AggregateError).errors
    const reached = errors.filter((error) => !isUnreachable(error))
    const other = reached.length === 0 ? errors[0] : reached.find((error) => !mayBeStale(error))
    if (other !== undefined) throw other
    throw new Error(
      `no endpoint is a voter with a quorum, so no snapshot was saved (${reached[0]?.message}). ` +
        'To save the data of a learner or of a member without a quorum, which may be stale, run ' +
        '`coracle snapshot save --consistency=s`. A login with a password always needs a quorum',
      { cause: failures },
    )
  } finally {
    found.abort()
    await Promise.all(members.filter((each) => each !== chosen).map((each) => each.close()))
  }
}

function isUnreachable(error: unknown): boolean {
  return error instanceof ClientError && error.endpoint === undefined && isTemporary(error)
}

function mayBeStale(error: unknown): boolean {
  return (
    isEtcdError(error, notSupportedForLearner) ||
    (error instanceof ClientError && isTemporary(error))
  )
}

function isTemporary({ code }: ClientError): boolean {
  return code === Code.UNAVAILABLE || code === Code.DEADLINE_EXCEEDED
}
