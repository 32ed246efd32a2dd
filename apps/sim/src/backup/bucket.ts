/** A simulated object store, and the links from the hosts to it. */
import { BackupError } from '@coracle/backup'
import type { Platform } from '@coracle/backup/internal'
import { collect, type Store } from './platform.ts'
import type { WallClocks } from './wall-clocks.ts'
import type { World } from './world.ts'

export const ARCHIVE = 's3://bucket/archive'

export interface Conditions {
  readonly latencyMs: number
  readonly bytesPerMs: number
  /** The fraction of requests that fail. A failed request may still take effect. */
  readonly errors: number
  /** If set, only this host's requests fail. */
  readonly host?: string
}

export const HEALTHY: Conditions = { latencyMs: 20, bytesPerMs: 10_000, errors: 0 }

/** Part of every file's header. The simulated gzip does not compress, so it stays readable. */
const PLAINTEXT = '"lineage"'

const FAILURES = ['request lost', 'response lost', 'request late'] as const

/** Executes an operation in the bucket. The upload consists of `bytes` bytes. */
type Send = <Result>(
  operation: () => Result,
  signal: AbortSignal,
  bytes?: number,
) => Promise<Result>

export class Bucket {
  conditions: Conditions = HEALTHY
  /** For each uploaded full backup, the latest time that its agent can have given it. */
  readonly fullBackupTimes: number[] = []
  readonly #world: World
  readonly #clocks: WallClocks
  readonly #files = new Map<string, Uint8Array>()

  constructor(world: World, clocks: WallClocks) {
    this.#world = world
    this.#clocks = clocks
  }

  /** Returns a store that has no faults, and takes no virtual time. */
  inspect(): Store {
    return this.#toStore(async (operation) => operation())
  }

  /** Returns the store of a process. `clock` is that process's clock, which stops with it. */
  connect(host: string, clock: Platform['clock']): Store {
    const world = this.#world
    const { random } = world
    const wait = (ms: number, signal: AbortSignal): Promise<void> =>
      new Promise((resolve, reject) => {
        signal.throwIfAborted()
        const abort = (): void => reject(signal.reason)
        signal.addEventListener('abort', abort)
        clock.after(ms, () => resolve(signal.removeEventListener('abort', abort)))
      })
    return this.#toStore(async (operation, signal, bytes = 0) => {
      for (let left = bytes; left > 0; left -= 100 * this.conditions.bytesPerMs)
        await wait(Math.min(left / this.conditions.bytesPerMs, 100), signal)
      signal.throwIfAborted()
      const { latencyMs, errors, host: affected = host } = this.conditions
      const failure = affected === host && random.chance(errors) ? random.pick(FAILURES) : null
      const arrivalMs = random.exponential(failure === 'request late' ? 500 : latencyMs / 2)
      // A request that has been sent takes effect even if its sender aborts it, or crashes.
      const execute = (): Promise<ReturnType<typeof operation>> =>
        world.clock.sleep(arrivalMs).then(operation)
      const response = Promise.allSettled(failure === 'request lost' ? [] : [execute()])
      await wait((failure === 'request late' ? 0 : arrivalMs) + latencyMs / 2, signal)
      const [result] = failure === null ? await response : []
      if (result?.status === 'fulfilled') return result.value
      if (result !== undefined) throw result.reason
      world.record(`fault: bucket ${failure}`, host)
      throw s3Error('InternalError', 500)
    })
  }

  #toStore(send: Send): Store {
    const files = this.#files
    const names = (): string[] => [...files.keys()].sort()
    return {
      address: ARCHIVE,
      async *list({ prefix = '', after = '', suffix = '' }, signal) {
        const select = () =>
          names()
            .filter((name) => name.startsWith(prefix) && name > after && name.endsWith(suffix))
            .map((name) => ({ name, bytes: files.get(name)?.length ?? 0 }))
        yield* await send(select, signal)
      },
      async *listTopLevel(signal) {
        yield* await send(() => new Set(names().map((name) => name.replace(/\/.*/, '/'))), signal)
      },
      async *read(name, signal) {
        const bytes = await send(() => files.get(name), signal)
        if (bytes === undefined) throw new BackupError('DAMAGED', `${name} is missing`)
        yield bytes
      },
      write: async (name, chunks, signal) => {
        const bytes = await collect(chunks)
        await send(() => this.#put(name, bytes), signal, bytes.length)
        return bytes.length
      },
      remove: (name, signal) =>
        send(() => {
          if (files.delete(name)) this.#world.record('bucket: delete', name)
        }, signal),
      [Symbol.dispose]() {},
    }
  }

  #put(name: string, bytes: Buffer): void {
    const world = this.#world
    if (world.plan.isImmutable && this.#files.has(name)) throw s3Error('AccessDenied', 403)
    if (world.plan.keyFile !== undefined && bytes.includes(PLAINTEXT))
      world.violated('encrypted archive', `${name} contains plaintext`)
    if (name.endsWith('.full')) this.fullBackupTimes.push(world.timeOfDay() + this.#clocks.aheadMs)
    this.#files.set(name, bytes)
    world.record('bucket: put', `${name} (${bytes.length} bytes)`)
  }
}

function s3Error(name: string, status: number): BackupError {
  return new BackupError('UNAVAILABLE', `the bucket returned ${name}`, { cause: { name, status } })
}
