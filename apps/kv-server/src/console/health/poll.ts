/**
 * Polls the status of every member. Polling works without a quorum, unless the client has to log in
 * first.
 */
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
import { withEndpoint } from '../../base/member-endpoint.ts'
import { hexId } from '../../base/text/ids.ts'
import {
  type ClusterFacts,
  lacksReachableQuorum,
  findLeader,
  type MemberFacts,
  type StatusFacts,
} from './diagnosis.ts'

export interface ClusterStatus extends ClusterFacts {
  readonly clusterId: string
  readonly members: readonly PolledMember[]
  readonly elections: readonly Election[]
}

export interface PolledMember extends MemberFacts {
  readonly clientUrls: readonly string[]
  readonly status: (StatusFacts & { readonly revision: number; readonly sizeBytes: number }) | null
  /** The endpoint that responded. */
  readonly endpoint?: string
  /** The connection errors, if the member was unreachable. */
  readonly failure?: string
}

interface Election {
  readonly leaderId: string
  readonly term: number
  readonly ageMs: number
}

/** A member's self-reported state. */
export interface Report {
  readonly id: string
  readonly status: NonNullable<PolledMember['status']>
  readonly elections: readonly Election[]
  /** Time since each peer last responded. Reported only by the leader. */
  readonly silences: readonly { readonly id: string; readonly ms: number }[]
}

type PollResult = Report | ClientError

const QUORUM_TIMEOUT_MS = 2_000

/** Caches the cluster client and the per-member clients, to avoid authenticating on every poll. */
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
      etcdClient({ ...withEndpoint(this.options, endpoint), waitForReady: false })
    this.#single.set(endpoint, client)
    return client
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.any, ...this.#single.values()].map((client) => client.close()))
  }
}

/**
 * Polls all members. Rejects with a ClientError if no endpoint responds or permission is denied.
 */
export async function pollMembers(
  clients: ClusterClients,
  options: CallOptions = {},
): Promise<ClusterStatus> {
  const { clusterId, members } = await clients.any.members.list({ ...options, serializable: true })
  // Include the configured endpoints, because advertised URLs may be unreachable through a tunnel
  // or from outside a container.
  const endpoints = new Set(
    [clients.options.endpoints ?? [], ...members.map((each) => each.clientUrls)].flat(),
  )
  const answers = new Map(
    await Promise.all(
      [...endpoints].map(
        async (url) => [url, await fetchReport(clients.at(url), options)] as const,
      ),
    ),
  )
  const facts = combineReports(
    members.map((member) => toMemberFacts(member, answers)),
    [...answers.values()].flatMap((answer) => (answer instanceof ClientError ? [] : answer)),
  )
  const isInDoubt = lacksReachableQuorum(facts) && findLeader(facts) !== null
  return {
    clusterId: clusterId.toString(16),
    ...facts,
    ...(isInDoubt && { hasQuorum: await hasQuorum(clients.any, options) }),
  }
}

/**
 * Polls only the configured endpoints, after {@link pollMembers} has failed with `error`. A joining
 * member reports its status, but cannot list the members. Rethrows `error` if no such member responds.
 */
export async function pollJoiningMembers(
  clients: ClusterClients,
  error: unknown,
): Promise<readonly PolledMember[]> {
  if (!(error instanceof ClientError) || isAuthError(error)) throw error
  const polled = await Promise.all(
    [clients.options.endpoints ?? []].flat().map(async (endpoint) => {
      const report = await fetchReport(clients.at(endpoint), {})
      if (report instanceof ClientError || report.status.appliedIndex !== 0) return []
      const { id, status } = report
      return { id, name: '', isLearner: false, clientUrls: [endpoint], endpoint, status }
    }),
  )
  const members = polled.flat()
  if (members.length === 0) throw error
  return members
}

/** Merges peer liveness, alarms and election history into a cluster-wide view. */
export function combineReports(
  members: readonly PolledMember[],
  reports: readonly Report[],
): Omit<ClusterStatus, 'clusterId'> {
  const silences = reports.flatMap((report) => report.silences)
  // Use the longest election history, because a member loses its history on restart.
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

/**
 * Checks for a quorum by sending a linearizable MemberList request, which needs no permissions. On
 * etcd 3.4 the request succeeds even without a quorum, so the caller must also check that there is
 * a leader.
 */
async function hasQuorum(etcd: EtcdClient, options: CallOptions): Promise<boolean> {
  try {
    await etcd.members.list({ ...options, serializable: false, timeoutMs: QUORUM_TIMEOUT_MS })
    return true
  } catch (error) {
    if (!(error instanceof ClientError)) throw error
    return false
  }
}

async function fetchReport(etcd: EtcdClient, options: CallOptions): Promise<PollResult> {
  try {
    return await requestReport(etcd, options)
  } catch (error) {
    if (!(error instanceof ClientError)) throw error
    // An auth error does not mean that the member is down.
    if (isAuthError(error)) throw error
    return error
  }
}

function isAuthError({ code }: ClientError): boolean {
  return code === Code.PERMISSION_DENIED || code === Code.INVALID_ARGUMENT
}

/**
 * Fetches a member's status report. Falls back to the Status RPC for etcd and older Coracle
 * releases.
 */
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
  answers: ReadonlyMap<string, PollResult>,
): PolledMember {
  const member = { id: id.toString(16), name, isLearner, clientUrls }
  for (const [endpoint, answer] of answers)
    if (!(answer instanceof ClientError) && answer.id === member.id)
      return { ...member, endpoint, status: answer.status }
  const failures = clientUrls.map((url) => {
    const answer = answers.get(url)
    return answer instanceof ClientError ? answer.message : `another member responds at ${url}`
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

/** Parses alarms from the members' status errors, because the Alarm RPC requires a quorum. */
function findAlarms(members: readonly MemberFacts[]): ClusterFacts['alarms'] {
  const errors = new Set(members.flatMap(({ status }) => status?.errors ?? []))
  return [...errors].flatMap((error) => {
    const [, id = '0', type] = /(?:memberID:(\d+)\s+)?alarm:(\w+)/.exec(error) ?? []
    return type === 'NOSPACE' || type === 'CORRUPT'
      ? [{ memberId: BigInt(id).toString(16), type }]
      : []
  })
}
