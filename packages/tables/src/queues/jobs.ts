/** Where the jobs of a queue are. This is a stored format. */
import { randomBytes } from 'node:crypto'
import { TablesError } from '../base/errors.ts'
import { isPlainObject, parseJson } from '../format/json.ts'
import { decodeKey, encodeKey, isEncodable } from '../format/keys.ts'
import type { Layout } from '../format/layout.ts'
import type { Job } from './definition.ts'

export class QueueLayout {
  /** Jobs by the time at which they are due, and their id. They stay here while they run. */
  readonly jobs: string
  /** By id: a key with the lease of the worker that runs the job. */
  readonly claims: string
  /** Jobs by id. */
  readonly dead: string

  constructor(layout: Layout, name: string) {
    this.jobs = layout.space(name)
    this.claims = layout.space(`${name}.claims`)
    this.dead = layout.space(`${name}.dead`)
  }

  job(dueAt: number, id: string): string {
    return this.jobs + encodeKey([dueAt, id])
  }

  claim(id: string): string {
    return this.claims + encodeKey(id)
  }

  deadJob(id: string): string {
    return this.dead + encodeKey(id)
  }

  /** In milliseconds since 1970. */
  parseDueAt(key: string): number {
    const parts = decodeKey(key.slice(this.jobs.length))
    if (Array.isArray(parts) && typeof parts[0] === 'number') return parts[0]
    throw new TablesError('UNREADABLE', `the key ${key} is not encoded as the key of a job`)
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
  if (isPlainObject(job) && isId(job['id']) && Number.isSafeInteger(job['attempts']))
    return job as unknown as Job
  throw new TablesError('UNREADABLE', `the value of the key ${key} is not a job`)
}

function isId(id: unknown): boolean {
  return typeof id === 'string' && isEncodable(id)
}
