import { RaftError, type StateFiles } from '@coracle/raft-core'
import type { MaybePromise } from '../../tasks/task.ts'
import type { Sequence } from '../ref.ts'
import {
  type DiskFault,
  type DiskFaultKind,
  type DiskHealth,
  isFatalCorruption,
} from './disk-health.ts'
import { FaultWarnings } from './fault-warnings.ts'

export interface DiskOptions {
  readonly onFault?: (fault: DiskFault) => void
  /** Returns whether a record has been compacted. If omitted, all records are treated as live. */
  readonly isCompacted?: (sequence: Sequence) => boolean
}

interface Failed {
  readonly fault: DiskFault
  readonly repeat: () => MaybePromise<unknown>
}

/** Wraps all engine I/O so that each fault is classified consistently and reported exactly once. */
export class Disk implements DiskHealth {
  readonly faults: Record<DiskFaultKind, number> = {
    read: 0,
    write: 0,
    remove: 0,
    corruption: 0,
    defect: 0,
  }
  readonly isCompacted: (sequence: Sequence) => boolean
  readonly warnings: FaultWarnings = new FaultWarnings()
  isCorrupted = false
  readonly #files: StateFiles
  readonly #onFault: (fault: DiskFault) => void
  readonly #reported = new WeakSet<Error>()
  /** The most recent failed operation for each file. */
  readonly #failed = new Map<string, Failed>()
  #fatal: DiskFault | null = null

  constructor(
    files: StateFiles,
    { onFault = () => {}, isCompacted = () => false }: DiskOptions = {},
  ) {
    this.#files = files
    this.#onFault = onFault
    this.isCompacted = isCompacted
  }

  get location(): string {
    return this.#files.location ?? 'of the state'
  }

  /**
   * Whether changes can still be persisted. This is false after a write error or an internal bug.
   */
  get isWritable(): boolean {
    return this.#fatal === null || this.#fatal.kind === 'corruption'
  }

  /** Throws the fatal error if {@link isWritable} is false. */
  checkWritable(): void {
    if (this.#fatal !== null && !this.isWritable) throw this.#fatal.error
  }

  names(): Promise<readonly string[]> {
    return this.#files.names()
  }

  /**
   * Reads part of a file. Normally returns the bytes synchronously, but returns a promise when the
   * disk is slow.
   */
  read(name: string, offset: number, length: number, into?: Uint8Array): MaybePromise<Uint8Array> {
    try {
      const bytes = this.#files.read(name, offset, length, into)
      return bytes instanceof Promise
        ? bytes.catch((error: unknown) => this.#readFailed(error, name, offset, length))
        : bytes
    } catch (error) {
      return this.#readFailed(error, name, offset, length)
    }
  }

  readNow(name: string, offset: number, length: number): Uint8Array {
    try {
      return this.#files.readNow(name, offset, length)
    } catch (error) {
      return this.#readFailed(error, name, offset, length)
    }
  }

  /** Write errors are fatal, because the on-disk state is unknown after a failed fsync. */
  async write(file: string, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const source = { hasFailed: false }
    async function* watched(): AsyncGenerator<Uint8Array, void, undefined> {
      try {
        yield* chunks
      } catch (error) {
        source.hasFailed = true
        throw error
      }
    }
    try {
      await this.#files.write(file, watched())
    } catch (error) {
      if (!source.hasFailed) this.#fault(error, { kind: 'write', file, isFatal: true })
      throw error
    }
  }

  /**
   * Deletes a file and returns true on success. Failure is not fatal, because a leftover file only
   * wastes space.
   */
  async remove(file: string): Promise<boolean> {
    const remove = (): Promise<void> => this.#files.remove(file)
    try {
      await remove()
      this.#failed.delete(file)
      return true
    } catch (error) {
      const fault = this.#fault(error, { kind: 'remove', file, isFatal: false })
      this.#failed.set(file, { fault, repeat: remove })
      return false
    }
  }

  report(fault: DiskFault): void {
    this.#reported.add(fault.error)
    this.faults[fault.kind] += 1
    if (fault.isFatal && this.isWritable) this.#fatal = fault
    if (isFatalCorruption(fault)) this.isCorrupted = true
    this.#onFault(fault)
  }

  /**
   * Handles an error from a background task. Disk errors have already been reported, so any other
   * error is reported as an internal bug.
   */
  backgroundFailed(error: unknown): void {
    if (error instanceof Error && this.#reported.has(error)) return
    this.#fault(error, { kind: 'defect', file: null, isFatal: true })
  }

  async check(): Promise<DiskFault | null> {
    for (const [file, { fault, repeat }] of this.#failed) {
      try {
        await repeat()
        this.#failed.delete(file)
      } catch {
        return this.#fatal ?? fault
      }
    }
    return this.#fatal
  }

  #readFailed(error: unknown, file: string, offset: number, length: number): never {
    const fault = this.#fault(error, { kind: 'read', file, isFatal: false })
    this.#failed.set(file, { fault, repeat: () => this.#files.read(file, offset, length) })
    throw fault.error
  }

  #fault(cause: unknown, what: Omit<DiskFault, 'error'>): DiskFault {
    const fault = { ...what, error: cause instanceof Error ? cause : new Error(String(cause)) }
    // Do not report errors from requests that race with shutdown.
    const isClosed = cause instanceof RaftError && cause.code === 'STOPPED'
    if (!isClosed) this.report(fault)
    return fault
  }
}
