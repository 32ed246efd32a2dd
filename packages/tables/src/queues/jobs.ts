/** The key layout for queues. This is part of the storage format. */
import { randomBytes } from 'node:crypto'
import type { TablesLayout } from '@coracle/etcd-protocol'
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
   * Whether the last attempt recorded no outcome, which suggests that the job crashed its worker.
   */
  readonly isSuspect: boolean
}

/** The components of a job's storage key. */
export interface Place {
  readonly id: string
  /** Milliseconds since the Unix epoch. */
  readonly dueAt: number
  readonly group?: string | undefined
}

/**
 * Catalog feature flag, set on first use of a job key or group. Release 0.3 does not support these.
 */
export const KEYS_AND_GROUPS = 'job-keys-and-groups'

/** Key prefixes in sort order. All sort before `#`, which starts an encoded due time. */
const PENDING = '!pending '
const RUNNING = '!running '
const PLAIN = '"'
/**
 * Separator between a deduplication key and a job id. It cannot collide with a composite key,
 * because key components never start with `!`.
 */
const SIBLING = ' !'

export class QueueLayout {
  readonly name: string
  /**
   * Prefix for jobs. Waiting grouped jobs sort first, then running grouped jobs, then ungrouped
   * jobs in either state.
   */
  readonly jobs: string
  /** Prefix for claims, by job id. Each claim is attached to its worker's lease. */
  readonly claims: string
  /** Prefix for dead-lettered jobs, by id. */
  readonly dead: string
  /** Prefix for group wake-up timers (by time) and ready flags (by name). */
  readonly groups: string
  /** Key of the cursor that points to the last claimed job. Workers scan from there. */
  readonly front: string
  /** Prefix for the idle worker queue. */
  readonly line: string
  readonly #keys: string

  constructor(layout: TablesLayout, name: string) {
    this.name = name
    this.jobs = layout.space(name)
    this.claims = layout.space(`${name}.claims`)
    this.dead = layout.space(`${name}.dead`)
    this.groups = layout.space(`${name}.groups`)
    this.front = layout.space(`${name}.front`)
    this.line = layout.space(`${name}.line`)
    this.#keys = layout.space(`${name}.keys`)
  }

  /** The key range of all jobs that can be claimed. */
  get claimable(): Range {
    return { ...prefixRange(this.jobs), from: this.jobs + RUNNING }
  }

  /** The key range of ungrouped jobs. */
  get plain(): Range {
    return { ...prefixRange(this.jobs), from: this.jobs + PLAIN }
  }

  get alarms(): Range {
    return { from: this.groups, to: `${this.groups}$` }
  }

  get flags(): Range {
    return { ...prefixRange(this.groups), from: this.alarms.to }
  }

  /** Returns the storage key for a waiting job. */
  job({ id, dueAt, group }: Place): string {
    if (group === undefined) return this.jobs + encodeKey([dueAt, id])
    return this.pendingIn(group).from + encodeKey([dueAt, id])
  }

  /** Returns a job's storage key after it is claimed. */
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

  /** Returns the storage key of the entry that maps a deduplication key to its waiting job. */
  holder(key: Key): string {
    return this.#keys + encodeKey(key)
  }

  /**
   * Returns the storage key of an additional deduplication entry. Used for a running job, or when
   * several waiting jobs share a deduplication key.
   */
  sibling(key: Key, id: string): string {
    return this.holder(key) + SIBLING + encodeKey(id)
  }

  /** Returns the key range of all entries that map this deduplication key to a job. */
  pointers(key: Key): Range {
    return { from: this.holder(key), to: prefixRange(this.holder(key) + SIBLING).to }
  }

  /** Converts a job's storage key to the relative key that is stored in its deduplication entry. */
  toPointer(key: string): string {
    return key.slice(this.jobs.length)
  }

  /** Returns the key of the flag that marks a group as possibly having a runnable job. */
  flag(group: string): string {
    return this.groups + encodeKey(group)
  }

  /** Returns the key of a timer that sets the group's ready flag at `dueAt`. */
  alarm(dueAt: number, group: string): string {
    return this.groups + encodeKey([dueAt, group])
  }

  /** Parses a job's storage key. Returns null if it is malformed. */
  findPlace(key: string): Omit<Place, 'id'> | null {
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

  parseAlarm(key: string): { dueAt: number; group: string } {
    const parts = decodeKey(key.slice(this.groups.length))
    const [dueAt, group] = Array.isArray(parts) ? parts : []
    if (typeof dueAt === 'number' && typeof group === 'string') return { dueAt, group }
    throw new TablesError('UNREADABLE', `the key ${key} is not a valid group timer`)
  }
}

let origin: string | undefined
let count = 0

/**
 * Ids increase monotonically within a process, which preserves the order of jobs added in the same
 * millisecond.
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
