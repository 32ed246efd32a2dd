/** Asks every member of a cluster for its status. Needs no quorum, except to log in. */
import {
  ClientError,
  Code,
  etcdClient,
  type EtcdClientOptions,
  type Member,
} from '@coracle/etcd-client'
import { toSafeInteger, toUnsigned } from '@coracle/etcd-protocol'
import type { StatusResponse } from '@coracle/etcd-protocol/wire'
import type { ClusterFacts, MemberFacts, StatusFacts } from '../console/diagnosis.ts'
import { hexId } from './formats.ts'

export interface Survey extends ClusterFacts {
  readonly members: readonly SurveyedMember[]
}

export interface SurveyedMember extends MemberFacts {
  readonly clientUrls: readonly string[]
  readonly status: (StatusFacts & { readonly revision: number }) | null
  /** Why its client URLs gave no answer. */
  readonly failure?: string
}

type Answer = StatusResponse | ClientError

/** Rejects with a ClientError if no endpoint answers, or the user may not ask. */
export async function clusterFacts(options: EtcdClientOptions): Promise<Survey> {
  await using etcd = etcdClient(options)
  const { members } = await etcd.members.list({ serializable: true })
  // Behind a tunnel or outside a container, only the given endpoints can be reached.
  const endpoints = new Set(
    [options.endpoints ?? [], ...members.map((each) => each.clientUrls)].flat(),
  )
  const answers = new Map(
    await Promise.all([...endpoints].map(async (url) => [url, await ask(url, options)] as const)),
  )
  const surveyed = members.map((member) => factsOf(member, answers))
  return { members: surveyed, alarms: alarmsOf(surveyed) }
}

async function ask(endpoint: string, options: EtcdClientOptions): Promise<Answer> {
  await using etcd = etcdClient({ ...options, endpoints: endpoint, waitForReady: false })
  try {
    return await etcd.raw.call('etcdserverpb.Maintenance/Status')
  } catch (error) {
    if (!(error instanceof ClientError)) throw error
    // A member that refuses the user is not down.
    if (error.code === Code.PERMISSION_DENIED || error.code === Code.INVALID_ARGUMENT) throw error
    return error
  }
}

function factsOf(
  { id, name, isLearner, clientUrls }: Member,
  answers: ReadonlyMap<string, Answer>,
): SurveyedMember {
  const member = { id: id.toString(16), name, isLearner, clientUrls }
  for (const answer of answers.values())
    if (!(answer instanceof ClientError) && toUnsigned(answer.header?.member_id) === id)
      return { ...member, status: statusOf(answer) }
  const failures = clientUrls.map((url) => {
    const answer = answers.get(url)
    return answer instanceof ClientError ? answer.message : `another member answers at ${url}`
  })
  return { ...member, status: null, failure: failures.join('; ') }
}

function statusOf(response: StatusResponse): SurveyedMember['status'] {
  return {
    leaderId: toUnsigned(response.leader) === 0n ? null : hexId(response.leader),
    term: toSafeInteger(response.raftTerm),
    revision: toSafeInteger(response.header?.revision),
    appliedIndex: toSafeInteger(response.raftAppliedIndex),
    version: response.version,
    sizeBytes: toSafeInteger(response.dbSize),
    sizeInUseBytes: toSafeInteger(response.dbSizeInUse),
    quotaBytes: toSafeInteger(response.dbSizeQuota),
    errors: response.errors,
  }
}

/** From the errors of the members, since the list of alarms needs a quorum. */
function alarmsOf(members: readonly MemberFacts[]): ClusterFacts['alarms'] {
  const errors = new Set(members.flatMap(({ status }) => status?.errors ?? []))
  return [...errors].flatMap((error) => {
    const [, id = '0', type] = /(?:memberID:(\d+)\s+)?alarm:(\w+)/.exec(error) ?? []
    return type === 'NOSPACE' || type === 'CORRUPT'
      ? [{ memberId: BigInt(id).toString(16), type }]
      : []
  })
}
