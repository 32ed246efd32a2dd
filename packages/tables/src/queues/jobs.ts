/** The key layout for queues. This is part of the storage format. */
import { randomBytes } from 'node:crypto'
import type { TablesLayout } from '@coracle/etcd-protocol/internal'
import { TablesError } from '../base/errors.ts'
import { isPlainObject, parseJson } from '../format/json.ts'
import {
  decodeKey,
  encodeKey,
  isEncodable,
  type Key,
  prefixRange,
  type Range,
  SEPARATOR,
} from '../format/keys.ts'
import type { Job } from './definition.ts'

/** A job with its storage key and serialised value. */
export interface StoredJob {
  readonly key: string
  readonly text: string
  readonly job: Job
  /**
   * Whether this may be a poison job: its previous attempt never finished, so it may have crashed
   * the worker.
   */
  readonly isSuspect: boolean
}

/** The components of a job's storage key. */
export interface JobKeyParts {
  readonly id: string
  /** The job's due time, in milliseconds since the Unix epoch. */
  readonly dueAt: number
  readonly group?: string | undefined
}

/**
 * The feature flag that is stored in the catalog when a job first uses a deduplication key or a
 * group. Release 0.3 supports neither feature, and the flag prevents it from using the database.
 */
export const KEYS_AND_GROUPS = 'job-keys-and-groups'

/**
 * Key prefixes of jobs that belong to a group. They sort before the keys of other jobs, which start
 * with `#`.
 */
const PENDING = '!pending '
const RUNNING = '!running '
const PLAIN = '"'
/**
 * Separates a deduplication key from a job id. It is unambiguous, because an encoded key component
 * never starts with `!`.
 */
const JOB_ID_SEPARATOR = ' !'

export class QueueLayout {
  readonly name: string
  /**
   * Key prefix of all waiting and running jobs. Jobs that belong to a group sort first, with
   * waiting jobs before running jobs.
   */
  readonly jobs: string
  /**
   * Key prefix of the claims, which record the worker that is running each job. A claim expires
   * with its worker's lease.
   */
  readonly claims: string
  /** Key prefix of the dead-letter queue. */
  readonly dead: string
  /** Key prefix of the scheduling state of job groups. */
  readonly groups: string
  /**
   * The key that stores the position of the most recently claimed job. Workers start searching for
   * jobs at that position.
   */
  readonly front: string
  /** Key prefix under which idle workers register. */
  readonly idleWorkers: string
  readonly #keys: string

  constructor(layout: TablesLayout, name: string) {
    this.name = name
    this.jobs = layout.space(name)
    this.claims = layout.space(`${name}.claims`)
    this.dead = layout.space(`${name}.dead`)
    this.groups = layout.space(`${name}.groups`)
    this.front = layout.space(`${name}.front`)
    this.idleWorkers = layout.space(`${name}.line`)
    this.#keys = layout.space(`${name}.keys`)
  }

  /** The key range that contains all running jobs, as well as waiting jobs that have no group. */
  get claimable(): Range {
    return { ...prefixRange(this.jobs), from: this.jobs + RUNNING }
  }

  /** The key range of ungrouped jobs. */
  get plain(): Range {
    return { ...prefixRange(this.jobs), from: this.jobs + PLAIN }
  }

  get timers(): Range {
    return { from: this.groups, to: `${this.groups}$` }
  }

  get flags(): Range {
    return { ...prefixRange(this.groups), from: this.timers.to }
  }

  /** Returns the storage key for a waiting job. */
  job({ id, dueAt, group }: JobKeyParts): string {
    if (group === undefined) return this.jobs + encodeKey([dueAt, id])
    return this.pendingIn(group).from + encodeKey([dueAt, id])
  }

  /**
   * Returns the key under which a job is stored while it runs. The key changes only for jobs in a
   * group.
   */
  started(key: string): string {
    const pending = this.jobs + PENDING
    return key.startsWith(pending) ? this.jobs + RUNNING + key.slice(pending.length) : key
  }

  pendingIn(group: string): Range {
    return prefixRange(this.jobs + PENDING + encodeKey(group) + SEPARATOR)
  }

  runningIn(group: string): Range {
    return prefixRange(this.started(this.pendingIn(group).from))
  }

  claim(id: string): string {
    return this.claims + encodeKey(id)
  }

  deadJob(id: string): string {
    return this.dead + encodeKey(id)
  }

  /**
   * Returns the storage key of the deduplication entry, which points to the waiting job with the
   * given deduplication key.
   */
  dedupEntry(key: Key): string {
    return this.#keys + encodeKey(key)
  }

  /**
   * Like `dedupEntry`, but includes the job id, so that several jobs can have the same
   * deduplication key. Used for running jobs, and for waiting jobs whose `dedupEntry` key is
   * already in use.
   */
  extraDedupEntry(key: Key, id: string): string {
    return this.dedupEntry(key) + JOB_ID_SEPARATOR + encodeKey(id)
  }

  /** Returns the key range of all index entries for a deduplication key. */
  dedupEntries(key: Key): Range {
    return {
      from: this.dedupEntry(key),
      to: prefixRange(this.dedupEntry(key) + JOB_ID_SEPARATOR).to,
    }
  }

  /** Removes the queue's prefix from a job's storage key. */
  toPointer(key: string): string {
    return key.slice(this.jobs.length)
  }

  /**
   * Returns the key of a group's ready flag. Workers look for jobs only in groups that have this
   * flag.
   */
  flag(group: string): string {
    return this.groups + encodeKey(group)
  }

  /** Returns the key of a timer that makes workers check the group again at `dueAt`. */
  timer(dueAt: number, group: string): string {
    return this.groups + encodeKey([dueAt, group])
  }

  /** Parses a job's storage key. Returns null if it is malformed. */
  parseJobKey(key: string): Omit<JobKeyParts, 'id'> | null {
    const pointer = this.toPointer(this.started(key))
    const hasGroup = pointer.startsWith(RUNNING)
    const parts = decodeKey(hasGroup ? pointer.slice(RUNNING.length) : pointer)
    if (!Array.isArray(parts)) return null
    const [group, dueAt] = hasGroup ? parts : [undefined, parts[0]]
    return typeof dueAt === 'number' && typeof group !== 'number' ? { dueAt, group } : null
  }

  parseFlag(key: string): string {
    const group = decodeKey(key.slice(this.groups.length))
    if (typeof group === 'string') return group
    throw new TablesError('UNREADABLE', `the key ${key} is not a valid group flag`)
  }

  parseTimer(key: string): { dueAt: number; group: string } {
    const parts = decodeKey(key.slice(this.groups.length))
    const [dueAt, group] = Array.isArray(parts) ? parts : []
    if (typeof dueAt === 'number' && typeof group === 'string') return { dueAt, group }
    throw new TablesError('UNREADABLE', `the key ${key} is not a valid group timer`)
  }
}

let origin: string | undefined
let count = 0

/**
 * Generates a job id. Ids increase monotonically within a process, which preserves the order of
 * jobs added in the same millisecond.
 */
export function nextJobId(): string {
  origin ??= randomBytes(10).toString('hex')
  return `${origin}-${(count++).toString(16).padStart(11, '0')}`
}

export function parseJob(key: string, text: string): Job {
  const job = parseJson(key, text)
  if (isPlainObject(job) && isJob(job)) return job as unknown as Job
  throw new TablesError('UNREADABLE', `the value of the key ${key} is not a job`)
}

function isJob({ id, attempts, key = '', group = '' }: Record<string, unknown>): boolean {
  const isKey = Array.isArray(key) ? key.length > 1 && key.every(isPart) : isPart(key)
  return isText(id) && Number.isSafeInteger(attempts) && isKey && isText(group)
}

function isPart(part: unknown): boolean {
  return isText(part) || Number.isFinite(part)
}

function isText(text: unknown): boolean {
  return typeof text === 'string' && isEncodable(text)
}
