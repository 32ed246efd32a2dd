/** Asks every member of a cluster for its status. Needs no quorum, except to log in. */
import {
  type CallOptions,
  ClientError,
  Code,
  type EtcdClient,
  etcdClient,
  type EtcdClientOptions,
  type Member,
} from '@coracle/etcd-client'
import { toSafeInteger, toUnsigned } from '@coracle/etcd-protocol'
import type { ReportResponse, StatusResponse } from '@coracle/etcd-protocol/wire'
import { hexId } from '../../base/text/ids.ts'
import {
  type ClusterFacts,
  lacksAnswers,
  findLeader,
  type MemberFacts,
  type StatusFacts,
} from './diagnosis.ts'

export interface Survey extends ClusterFacts {
  readonly clusterId: string
  readonly members: readonly SurveyedMember[]
  readonly elections: readonly Election[]
}

export interface SurveyedMember extends MemberFacts {
  readonly clientUrls: readonly string[]
  readonly status: (StatusFacts & { readonly revision: number; readonly sizeBytes: number }) | null
  /** Where it has answered. */
  readonly endpoint?: string
  /** Why its client URLs gave no answer. */
  readonly failure?: string
}

interface Election {
  readonly leaderId: string
  readonly term: number
  readonly ageMs: number
}

/** What a member says of itself. */
export interface Report {
  readonly id: string
  readonly status: NonNullable<SurveyedMember['status']>
  readonly elections: readonly Election[]
  /** From the leader: for how long each of the others has not replied. */
  readonly silences: readonly { readonly id: string; readonly ms: number }[]
}

type Answer = Report | ClientError

const QUORUM_TIMEOUT_MS = 2_000

/** Clients of a cluster and of its single members, kept so that a repeated survey needs no new logins. */
export class ClusterClients implements AsyncDisposable {
  readonly options: EtcdClientOptions
  readonly any: EtcdClient
  readonly #single = new Map<string, EtcdClient>()

  constructor(options: EtcdClientOptions) {
    this.options = options
    this.any = etcdClient(options)
  }

  at(endpoint: string): EtcdClient {
    const client =
      this.#single.get(endpoint) ??
      etcdClient({ ...this.options, endpoints: endpoint, waitForReady: false })
    this.#single.set(endpoint, client)
    return client
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.any, ...this.#single.values()].map((client) => client.close()))
  }
}

/** Rejects with a ClientError if no endpoint answers, or the user may not ask. */
export async function survey(clients: ClusterClients, options: CallOptions = {}): Promise<Survey> {
  const { clusterId, members } = await clients.any.members.list({ ...options, serializable: true })
  // Behind a tunnel or outside a container, only the given endpoints can be reached.
  const endpoints = new Set(
    [clients.options.endpoints ?? [], ...members.map((each) => each.clientUrls)].flat(),
  )
  const answers = new Map(
    await Promise.all(
      [...endpoints].map(async (url) => [url, await ask(clients.at(url), options)] as const),
    ),
  )
  const facts = combineReports(
    members.map((member) => toMemberFacts(member, answers)),
    [...answers.values()].flatMap((answer) => (answer instanceof ClientError ? [] : answer)),
  )
  const isInDoubt = lacksAnswers(facts) && findLeader(facts) !== null
  return {
    clusterId: clusterId.toString(16),
    ...facts,
    ...(isInDoubt && { hasQuorum: await hasQuorum(clients.any, options) }),
  }
}

/** Completes the members by what the reports tell of each other and of the cluster. */
export function combineReports(
  members: readonly SurveyedMember[],
  reports: readonly Report[],
): Omit<Survey, 'clusterId'> {
  const silences = reports.flatMap((report) => report.silences)
  // A member forgets the elections when it restarts.
  const [elections = []] = reports.map((each) => each.elections).sort((a, b) => b.length - a.length)
  return {
    members: members.map((member) => {
      const silence = member.status === null && silences.find(({ id }) => id === member.id)
      return silence ? { ...member, silentMs: silence.ms } : member
    }),
    alarms: findAlarms(members),
    elections,
  }
}

/** The one linearizable read that needs no permission. etcd 3.4 answers it alone, so a leader must be known. */
async function hasQuorum(etcd: EtcdClient, options: CallOptions): Promise<boolean> {
  try {
    await etcd.members.list({ ...options, serializable: false, timeoutMs: QUORUM_TIMEOUT_MS })
    return true
  } catch (error) {
    if (!(error instanceof ClientError)) throw error
    return false
  }
}

async function ask(etcd: EtcdClient, options: CallOptions): Promise<Answer> {
  try {
    return await requestReport(etcd, options)
  } catch (error) {
    if (!(error instanceof ClientError)) throw error
    // A member that refuses the user is not down.
    if (error.code === Code.PERMISSION_DENIED || error.code === Code.INVALID_ARGUMENT) throw error
    return error
  }
}

/** etcd and earlier releases tell only their status. */
async function requestReport(etcd: EtcdClient, options: CallOptions): Promise<Report> {
  try {
    return toReport(await etcd.raw.call('coracle.Inspection/Report', {}, options))
  } catch (error) {
    if (!(error instanceof ClientError) || error.code !== Code.UNIMPLEMENTED) throw error
    const status = await etcd.raw.call('etcdserverpb.Maintenance/Status', {}, options)
    return {
      id: hexId(status.header?.member_id),
      status: toStatus(status),
      elections: [],
      silences: [],
    }
  }
}

function toMemberFacts(
  { id, name, isLearner, clientUrls }: Member,
  answers: ReadonlyMap<string, Answer>,
): SurveyedMember {
  const member = { id: id.toString(16), name, isLearner, clientUrls }
  for (const [endpoint, answer] of answers)
    if (!(answer instanceof ClientError) && answer.id === member.id)
      return { ...member, endpoint, status: answer.status }
  const failures = clientUrls.map((url) => {
    const answer = answers.get(url)
    return answer instanceof ClientError ? answer.message : `another member answers at ${url}`
  })
  return { ...member, status: null, failure: failures.join('; ') }
}

export function toReport({
  status,
  version,
  fsync_micros,
  leader_changes,
  leader_priority: priority = null,
  silences,
}: ReportResponse): Report {
  const facts = toStatus(status as StatusResponse)
  return {
    id: hexId(status?.header?.member_id),
    status: {
      ...facts,
      quotaUsedBytes: facts.sizeInUseBytes,
      version: version || facts.version,
      fsyncMs: toSafeInteger(fsync_micros) / 1_000,
      ...(priority !== null && { leaderPriority: toSafeInteger(priority) }),
    },
    elections: leader_changes.map(({ leader, term, age_ms }) => ({
      leaderId: hexId(leader),
      term: toSafeInteger(term),
      ageMs: toSafeInteger(age_ms),
    })),
    silences: silences.map(({ member_id, ms }) => ({
      id: hexId(member_id),
      ms: toSafeInteger(ms),
    })),
  }
}

function toStatus(response: StatusResponse): Report['status'] {
  return {
    leaderId: toUnsigned(response.leader) === 0n ? null : hexId(response.leader),
    term: toSafeInteger(response.raftTerm),
    revision: toSafeInteger(response.header?.revision),
    appliedIndex: toSafeInteger(response.raftAppliedIndex),
    version: response.version,
    sizeBytes: toSafeInteger(response.dbSize),
    sizeInUseBytes: toSafeInteger(response.dbSizeInUse),
    quotaBytes: toSafeInteger(response.dbSizeQuota),
    quotaUsedBytes: toSafeInteger(response.dbSize),
    errors: response.errors,
  }
}

/** From the errors of the members, since the list of alarms needs a quorum. */
function findAlarms(members: readonly MemberFacts[]): ClusterFacts['alarms'] {
  const errors = new Set(members.flatMap(({ status }) => status?.errors ?? []))
  return [...errors].flatMap((error) => {
    const [, id = '0', type] = /(?:memberID:(\d+)\s+)?alarm:(\w+)/.exec(error) ?? []
    return type === 'NOSPACE' || type === 'CORRUPT'
      ? [{ memberId: BigInt(id).toString(16), type }]
      : []
  })
}
