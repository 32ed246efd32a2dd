import { checkBytes, checkInteger, checkOptionNames } from '../arguments/checks.ts'
import { joined } from '../codec/joined.ts'
import type { Closable } from '../contracts/closable.ts'
import { checkStateFileName, type StateFiles } from '../contracts/state-files.ts'
import { RaftError } from '../errors.ts'
import type { AllowUndefined } from '../types.ts'

/**
 * Creates in-memory {@link StateFiles}, which are lost when the process exits.
 *
 * @example
 * await using files = memoryStateFiles()
 * await using stateMachine = durableKvStateMachine(files)
 */
export function memoryStateFiles(): StateFiles & Closable {
  return new MemoryStateFiles(new Map(), null)
}

/** An in-memory disk whose files persist across {@link StateFiles} instances. */
export interface MemoryStateDisk {
  /** Opens the disk, invalidating any previously opened instance. */
  open(): StateFiles
  /**
   * Simulates a power loss. Unsynced files are lost, the open {@link StateFiles} instance becomes
   * unusable, and pending calls never settle.
   */
  crash(): void
}

export interface MemoryStateDiskOptions {
  /**
   * Simulates fsync. A file becomes durable when the returned promise resolves, and is lost if the
   * disk crashes before then. If the promise rejects, the write fails. By default, files are
   * durable immediately.
   */
  readonly sync?: () => Promise<void>
}

/** Creates an in-memory disk for testing restarts and crashes of a durable state machine. */
export function memoryStateDisk(
  options: AllowUndefined<MemoryStateDiskOptions> = {},
): MemoryStateDisk {
  checkOptionNames('memoryStateDisk', options, ['sync'])
  const files = new Map<string, Uint8Array>()
  let current: MemoryStateFiles | null = null
  return {
    open() {
      current?.crash()
      current = new MemoryStateFiles(files, options.sync ?? null)
      return current
    },
    crash() {
      current?.crash()
    },
  }
}

class MemoryStateFiles implements StateFiles {
  state: 'open' | 'disposed' | 'crashed' = 'open'
  readonly #files: Map<string, Uint8Array>
  readonly #sync: (() => Promise<void>) | null

  constructor(files: Map<string, Uint8Array>, sync: (() => Promise<void>) | null) {
    this.#files = files
    this.#sync = sync
  }

  async names(): Promise<readonly string[]> {
    this.#checkOpen()
    return [...this.#files.keys()]
  }

  async write(name: string, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    this.#checkOpen()
    checkStateFileName(name)
    if (this.#files.has(name)) throw new RangeError(`the file ${name} exists`)
    const parts: Uint8Array[] = []
    for await (const chunk of chunks) {
      checkBytes('a chunk', chunk)
      parts.push(new Uint8Array(chunk))
    }
    await this.#sync?.()
    if (this.state === 'crashed') await new Promise<never>(() => {})
    this.#files.set(name, joined(parts))
  }

  read(name: string, offset: number, length: number): Uint8Array {
    return this.readNow(name, offset, length)
  }

  readNow(name: string, offset: number, length: number): Uint8Array {
    this.#checkOpen()
    checkInteger('offset', offset)
    if (length !== Infinity) checkInteger('length', length)
    const file = this.#files.get(name)
    if (file === undefined) throw new Error(`there is no file ${name}`)
    return file.subarray(offset, offset + length)
  }

  async remove(name: string): Promise<void> {
    this.#checkOpen()
    this.#files.delete(name)
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async close(): Promise<void> {
    if (this.state === 'open') this.state = 'disposed'
  }

  crash(): void {
    if (this.state === 'open') this.state = 'crashed'
  }

  #checkOpen(): void {
    if (this.state !== 'open') throw new RaftError('STOPPED', `the state files were ${this.state}`)
  }
}
