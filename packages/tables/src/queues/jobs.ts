/** Where the jobs of a queue are. This is a stored format. */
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

/** A job as it is stored. */
export interface StoredJob {
  readonly key: string
  readonly text: string
  readonly job: Job
  /** Whether its latest attempt has left no outcome, as when it kills its process. */
  readonly isSuspect: boolean
}

/** What the key of a job is made of. */
export interface Place {
  readonly id: string
  /** In milliseconds since 1970. */
  readonly dueAt: number
  readonly group?: string | undefined
}

/** The catalog lists this once a job has had a key or a group, which release 0.3 would mishandle. */
export const KEYS_AND_GROUPS = 'job-keys-and-groups'

/** These sort in this order, and before the `#` with which a time begins. */
const PENDING = '!pending '
const RUNNING = '!running '
const PLAIN = '"'
/** Sorts before every tuple that continues a key, since no part of a key begins with `!`. */
const SIBLING = ' !'

export class QueueLayout {
  readonly name: string
  /** The jobs that wait in groups, then those of groups that run, and then all others. These stay while they run. */
  readonly jobs: string
  /** By id: a key with the lease of the worker that runs the job. */
  readonly claims: string
  /** Jobs by id. */
  readonly dead: string
  /** The alarms of groups by time, and then the flags of groups by name. */
  readonly groups: string
  /** The key of the job that was claimed last, without `jobs`. Workers begin to look after it. */
  readonly front: string
  /** The workers that wait for jobs. */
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

  /** All jobs that can have a claim. */
  get claimable(): Range {
    return { ...prefixRange(this.jobs), from: this.jobs + RUNNING }
  }

  /** The jobs without a group. */
  get plain(): Range {
    return { ...prefixRange(this.jobs), from: this.jobs + PLAIN }
  }

  get alarms(): Range {
    return { from: this.groups, to: `${this.groups}$` }
  }

  get flags(): Range {
    return { ...prefixRange(this.groups), from: this.alarms.to }
  }

  /** The key of a job that waits. */
  job({ id, dueAt, group }: Place): string {
    if (group === undefined) return this.jobs + encodeKey([dueAt, id])
    return this.pendingIn(group).from + encodeKey([dueAt, id])
  }

  /** The key that a job gets with its claim. */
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

  /** Points to the job that waits with this key of the user's. */
  holder(key: Key): string {
    return this.#keys + encodeKey(key)
  }

  /** Points to a job that has the key but is not its holder: it is running, or waits alongside the holder. */
  sibling(key: Key, id: string): string {
    return this.holder(key) + SIBLING + encodeKey(id)
  }

  /** The holder and all siblings of a key. */
  pointers(key: Key): Range {
    return { from: this.holder(key), to: prefixRange(this.holder(key) + SIBLING).to }
  }

  /** How `holder` and `front` name the key of a job. */
  toPointer(key: string): string {
    return key.slice(this.jobs.length)
  }

  /** Says that a job of the group may be ready to start. */
  flag(group: string): string {
    return this.groups + encodeKey(group)
  }

  /** Says when the group should get its flag. */
  alarm(dueAt: number, group: string): string {
    return this.groups + encodeKey([dueAt, group])
  }

  /** Null if no job has this key. */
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
    throw new TablesError('UNREADABLE', `the key ${key} is not encoded as the flag of a group`)
  }

  parseAlarm(key: string): { dueAt: number; group: string } {
    const parts = decodeKey(key.slice(this.groups.length))
    const [dueAt, group] = Array.isArray(parts) ? parts : []
    if (typeof dueAt === 'number' && typeof group === 'string') return { dueAt, group }
    throw new TablesError('UNREADABLE', `the key ${key} is not encoded as the alarm of a group`)
  }
}

let origin: string | undefined
let count = 0

/** The ids of a process ascend, so that jobs which it adds in one millisecond keep their order. */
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
