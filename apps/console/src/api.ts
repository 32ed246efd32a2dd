/**
 * Types for the console's JSON API (`POST api/NAME`). The API is internal, because the console and
 * server are built together.
 */
import type { RequestName, RequestOf } from './requests.ts'
import type { Contents, Jobs, Rows } from './tables-api.ts'

export type * from './tables-api.ts'
export type { RequestName, RequestOf }

/**
 * A losslessly escaped key: `\xNN` for bytes that are not printable UTF-8, and `\\` for a
 * backslash.
 */
export type Key = string
export type Base64 = string
/** A hexadecimal ID. */
export type Id = string

/** Response types for the requests in `requests.ts`, except the `changes` stream. */
interface Responses {
  signIn: { token: string }
  grants: readonly Grant[]
  mayWrite: boolean

  cluster: Cluster
  moveLeader: null
  disarm: null
  backup: { url: string }

  children: Children
  get: Pair | null
  put: null
  delete: null
  previewDelete: Preview & { revision: number }
  deletePrefix: null

  history: History
  deletions: Deletions
  previewRestore: Preview
  restore: null

  databases: { prefixes: readonly Key[]; isComplete: boolean }
  enclosingDatabase: Key | null
  contents: Contents
  rows: Rows
  putRow: null
  jobs: Jobs
  changeDeadJob: null
  changeDeadJobs: { next: Key | null }
  cancelJob: null

  leases: { total: number; leases: readonly Lease[]; previous: number | null; next: number | null }
  lease: Lease | null
  locks: { locks: readonly Lock[]; isComplete: boolean }

  usage: Usage
  activity: Activity
  writers: readonly Load[]
}

export type Operation = Exclude<RequestName, 'changes'>
export type ResponseOf<Name extends Operation> = Responses[Name]

/** The body of every response with an error status. */
export interface Failure {
  readonly reason:
    | 'unauthenticated'
    /** The user lacks the required permission. */
    | 'denied'
    /**
     * The request was rejected before reaching the cluster, regardless of the user's permissions.
     */
    | 'refused'
    | 'conflict'
    | 'unsupported'
    | 'unavailable'
    | 'invalid'
  /** The cause, in complete sentences. It omits the outcome, which applies only to writes. */
  readonly message: string
  /** Whether a write may have been applied despite the failure. */
  readonly outcome: 'not-applied' | 'unknown'
}

/**
 * One line of the streaming `api/changes` response. While the member is current, a line is sent
 * about once per second even if nothing changes.
 */
export interface ChangeBatch {
  /** Keys changed since the previous batch, or null if there are too many to list. */
  readonly keys: readonly Key[] | null
  /** Recent changes under the `listed` prefix, newest first. */
  readonly changes: readonly Change[]
}

export interface Change {
  readonly key: Key
  readonly revision: number
  readonly type: 'created' | 'updated' | 'deleted'
}

export type Grant = { readonly key: Key } | { readonly prefix: Key } | KeyRange

/** The half-open range [from, to). An omitted bound means no limit. */
export type KeyRange = NonNullable<RequestOf<'children'>['range']>

export interface Cluster {
  readonly id: Id
  readonly leaderId: Id | null
  readonly members: readonly Member[]
  readonly alarms: readonly Alarm[]
  /** Leader changes, newest first. Not available on etcd. */
  readonly elections?: readonly { leaderId: Id; term: number; ageMs: number }[]
  /**
   * Continuous backup status, if the user has read access. `revision` is 0 until the first backup.
   */
  readonly backup?: { to: string | null; revision: number; ageMs: number }
  readonly findings: readonly {
    severity: 'ok' | 'warning' | 'critical'
    text: string
    advice: string
  }[]
}

export interface Member {
  readonly id: Id
  readonly name: string
  readonly clientUrls: readonly string[]
  readonly isLearner: boolean
  /** Null if the member is unreachable. */
  readonly status: MemberStatus | null
}

export interface MemberStatus {
  readonly leaderId: Id | null
  readonly term: number
  readonly revision: number
  /** The applied index and sizes are 0 if the member's version does not report them. */
  readonly appliedIndex: number
  readonly version: string
  readonly sizeBytes: number
  readonly sizeInUseBytes: number
  /** 0 if the quota is disabled or not reported. */
  readonly quotaBytes: number
  /** Bytes counted against the quota: the file size on etcd, or the size in use on Coracle. */
  readonly quotaUsedBytes: number
  /** p99 fsync latency, or 0 if there were no recent writes. Not available on etcd. */
  readonly fsyncMs?: number
  /** Not reported by etcd, or by Coracle 0.4 and earlier. */
  readonly leaderPriority?: number
}

export interface Alarm {
  readonly memberId: Id
  readonly type: 'NOSPACE' | 'CORRUPT'
  /**
   * True if `coracle migrate` raised this alarm to make the cluster read-only. In that case,
   * `memberId` does not identify a real member.
   */
  readonly isFreeze: boolean
}

export interface Children {
  /** `count` is the number of keys under a prefix, or null for a leaf key. */
  readonly children: readonly { key: Key; count: number | null }[]
  /** Cursor to pass as `from` for the next page. */
  readonly next: Key | null
}

export interface Pair {
  readonly value: Base64
  readonly createRevision: number
  readonly modRevision: number
  readonly version: number
  readonly lease: Id | null
}

/** A total key count and the first few keys. */
export interface Preview {
  readonly count: number
  readonly keys: readonly Key[]
}

export interface Version {
  readonly revision: number
  /**
   * The revision to request when reading this version, or null for a deletion. It can differ from
   * `revision`, which may already be compacted.
   */
  readonly readAt: number | null
}

export interface History {
  /** Sorted newest first. */
  readonly versions: readonly Version[]
  readonly hasMore: boolean
  /**
   * Whether the history includes deletions. False on etcd, where it only goes back to the key's
   * most recent creation.
   */
  readonly hasDeletions: boolean
}

export interface Deletions {
  /** Sorted newest first. */
  readonly deletions: readonly Deletion[]
  readonly hasMore: boolean
}

export interface Deletion {
  readonly revision: number
  readonly count: number
  /** The common prefix of the deleted keys. */
  readonly prefix: Key
}

export interface Lease extends Preview {
  readonly id: Id
  readonly ttlSeconds: number
  readonly grantedSeconds: number
}

export interface Lock {
  readonly name: Key
  /** Number of clients that hold or are waiting for the lock. */
  readonly count: number
  /** The lock holder and the first few waiters, in queue order. */
  readonly queue: readonly { key: Key; lease: Id; revision: number; value: string }[]
}

export interface Size {
  readonly keys: number
  readonly liveBytes: number
  readonly historyBytes: number
}

export interface Usage {
  readonly prefix: Key
  readonly total: Size
  /** Sorted by descending size. */
  readonly children: readonly (Size & { key: Key; isPrefix: boolean })[]
  /** Combined size of the children that are not listed. */
  readonly rest: Size | null
  /** Whether history sizes are available. False on etcd. */
  readonly hasHistory: boolean
}

/** Request statistics aggregated across all reachable members. */
export interface Activity {
  readonly intervalMs: number
  /**
   * Time series, oldest first. Rates are per second. Latencies are in milliseconds, from the
   * slowest member.
   */
  readonly series: Readonly<Record<SeriesName, readonly (number | null)[]>>
  readonly prefixes: readonly Load[]
  readonly clients: readonly Load[]
  readonly slowRequests: readonly {
    member: string
    client: string
    method: string
    key: Key
    ms: number
    ageMs: number
  }[]
  readonly laggingWatchers: readonly {
    member: string
    client: string
    key: Key
    revisions: number
  }[]
  /** Names of members whose statistics are unavailable. */
  readonly missing: readonly string[]
}

export type SeriesName = 'reads' | 'writes' | 'failures' | `${'read' | 'write'}${'Median' | 'P99'}`

/**
 * Traffic per second for one key prefix or one client. A prefix entry also names its busiest
 * client, and a client entry also names its busiest prefix.
 */
export interface Load {
  readonly prefix: Key
  readonly client: string
  readonly reads: number
  readonly writes: number
  readonly writtenBytes: number
}
