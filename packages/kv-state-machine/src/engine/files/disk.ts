import { RaftError, type StateFiles } from '@coracle/raft-core'
import type { MaybePromise } from '../../tasks/task.ts'
import type { Sequence } from '../ref.ts'
import type { DiskFault, DiskFaultKind, DiskHealth } from './disk-health.ts'

export interface DiskOptions {
  readonly onFault?: (fault: DiskFault) => void
  /** Whether no new read can reach a change. Default: none is compacted. */
  readonly isCompacted?: (sequence: Sequence) => boolean
}

interface Failed {
  readonly fault: DiskFault
  readonly repeat: () => MaybePromise<unknown>
}

/** All I/O of the engine passes here, so that every fault is reported, once, by one policy. */
export class Disk implements DiskHealth {
  readonly faults: Record<DiskFaultKind, number> = {
    read: 0,
    write: 0,
    remove: 0,
    corruption: 0,
    defect: 0,
  }
  readonly isCompacted: (sequence: Sequence) => boolean
  readonly #files: StateFiles
  readonly #onFault: (fault: DiskFault) => void
  readonly #reported = new WeakSet<Error>()
  /** The last failed call on each file. */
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

  /** False after a failed write or a defect: the store could not keep further changes. */
  get isWritable(): boolean {
    return this.#fatal === null || this.#fatal.kind === 'corruption'
  }

  /** Throws the reason unless {@link isWritable}. */
  checkWritable(): void {
    if (this.#fatal !== null && !this.isWritable) throw this.#fatal.error
  }

  names(): Promise<readonly string[]> {
    return this.#files.names()
  }

  /** Returns a promise if the disk is slow. */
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

  /** A failure is fatal: after a failed fsync, nothing tells what the disk has kept. */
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

  /** Resolves with whether the file is gone. One that stays only takes space. */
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
    this.#onFault(fault)
  }

  /** Takes the error of work that nobody awaits. Unless the disk has caused it, it is a defect. */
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
    // A request may outlive the files at a shutdown.
    const isClosed = cause instanceof RaftError && cause.code === 'STOPPED'
    if (!isClosed) this.report(fault)
    return fault
  }
}
