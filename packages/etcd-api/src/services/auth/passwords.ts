/**
 * Hashes and verifies passwords with bcrypt, in a worker thread to avoid blocking the event loop.
 * In a bundled application the worker may be unable to load bcrypt, and the main thread is used
 * instead.
 */
import { createRequire } from 'node:module'
import { isAbsolute } from 'node:path'
import { Worker } from 'node:worker_threads'
import { Code } from '@coracle/etcd-protocol'
import type { Cancellable } from '../call/call.ts'
import * as errors from '../../protocol/errors.ts'

export interface Passwords extends AsyncDisposable {
  /** Hashes a password for storage. Rejects if the password exceeds bcrypt's length limit. */
  hash(password: string, call: Cancellable): Promise<string>
  /**
   * Like `hash`, but returns `current` if it has the same password and cost. Streams close when
   * their user's hash changes. The duration does not reveal whether the password matches.
   */
  rehash(password: string, current: string | null, call: Cancellable): Promise<string>
  /** Decodes a request's `hashedPassword`. Throws if it is malformed or too costly to verify. */
  decodeHash(base64: string): string
  /**
   * Verifies a password. Pass a null hash for an unknown or locked user: the result is false, but
   * the check takes just as long.
   */
  matches(password: string, hash: string | null, call: Cancellable): Promise<boolean>
}

export interface PasswordsOptions {
  readonly cost: number
  /** Maximum queue length; further requests are rejected. */
  readonly maxQueued: number
}

export function passwords(options: PasswordsOptions): Passwords {
  return new BcryptThread(options)
}

/** bcrypt truncates longer passwords. */
const MAX_PASSWORD_BYTES = 72

const HASH_FORM = /^\$2[aby]\$\d\d\$[./A-Za-z\d]{53}$/
const MIN_COST = 4
/**
 * Limits a client's hash, unless the configured cost is higher. All logins share one thread, which
 * this cost occupies for about a second, and a cost of 31 for days.
 */
const MAX_CLIENT_COST = 14

/**
 * The worker's source code. It is inlined, because a separate file would have different paths
 * before and after the build.
 */
const THREAD = `
  const { parentPort, workerData } = require('node:worker_threads')
  const bcrypt = require(workerData)
  const answer = ({ password, hash, cost }) => {
    try {
      return hash === null ? bcrypt.hashSync(password, cost) : bcrypt.compareSync(password, hash)
    } catch {
      return false
    }
  }
  parentPort.on('message', (job) => parentPort.postMessage(answer(job)))
`

interface Job {
  readonly password: string
  /** The hash to verify the password against. If null, the password is hashed instead. */
  readonly hash: string | null
  readonly call: Cancellable
  readonly resolve: (answer: string | boolean) => void
  readonly reject: (reason: unknown) => void
}

class BcryptThread implements Passwords {
  readonly #options: PasswordsOptions
  readonly #queue: Job[] = []
  #current: Job | null = null
  #worker: Worker | null = null
  /**
   * Passwords of unknown users are compared with this hash, so that the response time does not reveal
   * which users exist.
   */
  #dummyHash: Promise<string> | null = null
  #isClosed = false

  constructor(options: PasswordsOptions) {
    this.#options = options
  }

  async hash(password: string, call: Cancellable): Promise<string> {
    if (Buffer.byteLength(password) > MAX_PASSWORD_BYTES) throw errors.passwordTooLong
    const hash = await this.#run(password, null, call)
    if (typeof hash !== 'string') throw new TypeError('the password could not be hashed')
    return hash
  }

  async rehash(password: string, current: string | null, call: Cancellable): Promise<string> {
    const hash = await this.hash(password, call)
    if (current === null || costOf(current) !== costOf(hash)) return hash
    return (await this.matches(password, current, call)) ? current : hash
  }

  decodeHash(base64: string): string {
    // Hashes from shell pipelines often end with a newline.
    const hash = Buffer.from(base64, 'base64').toString().trimEnd()
    const cost = Number(costOf(hash))
    const maxCost = Math.max(MAX_CLIENT_COST, this.#options.cost)
    if (HASH_FORM.test(hash) && cost >= MIN_COST && cost <= maxCost) return hash
    throw errors.refusal(
      Code.INVALID_ARGUMENT,
      `auth: nothing was changed: hashedPassword must be a base64-encoded bcrypt hash with a cost of ${MIN_COST} to ${maxCost}`,
    )
  }

  async matches(password: string, hash: string | null, call: Cancellable): Promise<boolean> {
    this.#dummyHash ??= hash === null ? this.#makeDummyHash() : null
    const compared = hash ?? (await this.#dummyHash) ?? ''
    // Older etcd releases accepted longer passwords, of which bcrypt reads only the beginning. The
    // extra code unit keeps a surrogate pair at the limit intact.
    const beginning = password.slice(0, MAX_PASSWORD_BYTES + 1)
    return (await this.#run(beginning, compared, call)) === true && hash !== null
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true
    this.#failAll(errors.stopped)
    await this.#worker?.terminate()
  }

  #makeDummyHash(): Promise<string> {
    const dummyHash = this.hash('', { cancelled: false })
    dummyHash.catch(() => {
      this.#dummyHash = null
    })
    return dummyHash
  }

  #run(password: string, hash: string | null, call: Cancellable): Promise<string | boolean> {
    if (this.#isClosed) return Promise.reject(errors.stopped)
    if (this.#queue.length >= this.#options.maxQueued) return Promise.reject(errors.tooManyRequests)
    return new Promise((resolve, reject) => {
      this.#queue.push({ password, hash, call, resolve, reject })
      this.#next()
    })
  }

  #next(): void {
    while (this.#current === null) {
      const job = this.#queue.shift()
      if (job === undefined) return this.#worker?.unref()
      if (job.call.cancelled) job.reject(errors.canceled)
      else this.#begin(job)
    }
  }

  #begin(job: Job): void {
    this.#current = job
    const { password, hash } = job
    const work = { password, hash, cost: this.#options.cost }
    const worker = (this.#worker ??= this.#start())
    if (worker === null) {
      runOnEventLoop(work).then(
        (answer) => this.#finish(answer),
        (error: unknown) => this.#failAll(error),
      )
      return
    }
    worker.ref()
    worker.postMessage(work)
  }

  #finish(answer: string | boolean): void {
    const job = this.#current
    this.#current = null
    job?.resolve(answer)
    this.#next()
  }

  #start(): Worker | null {
    const workerData = locateBcrypt()
    if (workerData === null) return null
    const worker = new Worker(THREAD, { eval: true, workerData })
    worker.on('message', (answer: string | boolean) => this.#finish(answer))
    worker.on('error', (error) => {
      this.#worker = null
      this.#failAll(error)
    })
    return worker
  }

  #failAll(reason: unknown): void {
    const failing = this.#current === null ? this.#queue : [this.#current, ...this.#queue]
    this.#current = null
    for (const { reject } of failing.splice(0)) reject(reason)
    this.#queue.length = 0
  }
}

/** A bcrypt hash has the form `$version$cost$data`. */
function costOf(hash: string): string | undefined {
  return hash.split('$')[2]
}

/**
 * Returns the file path of the bcryptjs module, or null if it cannot be resolved. Resolution can
 * fail in a bundled application, which may have no `import.meta.url` or node_modules, or may use
 * module ids instead of paths.
 */
function locateBcrypt(): string | null {
  try {
    const file = createRequire(import.meta.url).resolve('bcryptjs')
    return isAbsolute(file) ? file : null
  } catch {
    return null
  }
}

/** Main-thread fallback. bcryptjs yields to the event loop every 100 ms. */
async function runOnEventLoop(
  work: Pick<Job, 'password' | 'hash'> & { readonly cost: number },
): Promise<string | boolean> {
  const { password, hash, cost } = work
  const bcrypt = await import('bcryptjs')
  const answer = hash === null ? bcrypt.hash(password, cost) : bcrypt.compare(password, hash)
  return answer.catch(() => false)
}
