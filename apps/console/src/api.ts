/**
 * What the page asks of the server that serves it: `POST api/NAME`, with JSON both ways. Both come from one
 * build, so this is no public interface.
 */
import type { RequestName, RequestOf } from './requests.ts'
import type { Contents, Jobs, Rows } from './tables-api.ts'

export type * from './tables-api.ts'
export type { RequestName, RequestOf }

/** A key as text, without loss: `\xNN` for bytes that are not printable UTF-8, and `\\` for a backslash. */
export type Key = string
export type Base64 = string
/** In hexadecimal. */
export type Id = string

/** The response to each request of `requests.ts`, except for the stream `changes`. */
interface Responses {
  signIn: { token: string }
  grants: readonly Grant[]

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
  deletions: readonly Deletion[]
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

  leases: { total: number; leases: readonly Lease[]; next: number | null }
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
    /** The user's roles do not allow it. */
    | 'denied'
    /** It did not get as far as the cluster, whoever the user is. */
    | 'refused'
    | 'conflict'
    | 'unsupported'
    | 'unavailable'
    | 'invalid'
  readonly message: string
}

/** A line of the response of `api/changes`, which stays open. */
export interface ChangeBatch {
  /** The keys that have changed since the previous line; null if they are too many. */
  readonly keys: readonly Key[] | null
  /** The last few changes below `listed`, the newest first. */
  readonly changes: readonly Change[]
}

export interface Change {
  readonly key: Key
  readonly revision: number
  readonly type: 'created' | 'updated' | 'deleted'
}

export type Grant = { readonly key: Key } | { readonly prefix: Key } | KeyRange

/** Includes `from` and excludes `to`. A missing bound is open. */
export type KeyRange = NonNullable<RequestOf<'children'>['range']>

export interface Cluster {
  readonly id: Id
  readonly leaderId: Id | null
  readonly members: readonly Member[]
  readonly alarms: readonly Alarm[]
  /** The newest first. etcd does not tell. */
  readonly elections?: readonly { leaderId: Id; term: number; ageMs: number }[]
  /** Of a continuous backup, if the user may read of it. The revision is 0 before the first. */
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
  /** Null if it does not answer. */
  readonly status: MemberStatus | null
}

export interface MemberStatus {
  readonly leaderId: Id | null
  readonly term: number
  readonly revision: number
  /** 0, like the sizes, for a member of a release that does not tell. */
  readonly appliedIndex: number
  readonly version: string
  readonly sizeBytes: number
  readonly sizeInUseBytes: number
  /** 0 if there is none, or the member does not tell. */
  readonly quotaBytes: number
  /** What counts towards it: the whole file in etcd, the data in use in Coracle. */
  readonly quotaUsedBytes: number
  /** 0 without recent writes. etcd does not tell. */
  readonly fsyncMs?: number
  /** etcd and releases up to 0.4 do not report it. */
  readonly leaderPriority?: number
}

export interface Alarm {
  readonly memberId: Id
  readonly type: 'NOSPACE' | 'CORRUPT'
  /** `coracle migrate` has raised it to stop the writes, and `memberId` names no member. */
  readonly isFreeze: boolean
}

export interface Children {
  /** `count` is the number of keys of a prefix, and null for a key. */
  readonly children: readonly { key: Key; count: number | null }[]
  /** The `from` of the next page. */
  readonly next: Key | null
}

export interface Pair {
  readonly value: Base64
  readonly createRevision: number
  readonly modRevision: number
  readonly version: number
  readonly lease: Id | null
}

/** A number of keys, and the first of them. */
export interface Preview {
  readonly count: number
  readonly keys: readonly Key[]
}

export interface Version {
  readonly revision: number
  /** A revision at which it can be read, since its own may be compacted; null for a deletion. */
  readonly readAt: number | null
}

export interface History {
  /** The newest first. */
  readonly versions: readonly Version[]
  readonly hasMore: boolean
  /** False for etcd, whose history is followed only back to the creation of the key. */
  readonly hasDeletions: boolean
}

export interface Deletion {
  readonly revision: number
  readonly count: number
  /** What the keys have in common. */
  readonly prefix: Key
}

export interface Lease extends Preview {
  readonly id: Id
  readonly ttlSeconds: number
  readonly grantedSeconds: number
}

export interface Lock {
  readonly name: Key
  /** The holder and those who wait. */
  readonly count: number
  /** The first of them, in order. */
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
  /** The largest first. */
  readonly children: readonly (Size & { key: Key; isPrefix: boolean })[]
  /** The sum of all smaller children. */
  readonly rest: Size | null
  /** False for etcd. */
  readonly hasHistory: boolean
}

/** Of all members that answer. */
export interface Activity {
  readonly intervalMs: number
  /** The oldest first. Rates are per second; latencies are those of the slowest member, in milliseconds. */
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
  /** The names of the members that are left out. */
  readonly missing: readonly string[]
}

export type SeriesName = 'reads' | 'writes' | 'failures' | `${'read' | 'write'}${'Median' | 'P99'}`

/** Rates per second of a prefix with its busiest client, or of a client with its busiest prefix. */
export interface Load {
  readonly prefix: Key
  readonly client: string
  readonly reads: number
  readonly writes: number
  readonly writtenBytes: number
}
