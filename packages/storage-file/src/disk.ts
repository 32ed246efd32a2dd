import { fdatasync, fdatasyncSync, readSync, write, writeSync } from 'node:fs'
import type { FileHandle } from 'node:fs/promises'
import { setImmediate } from 'node:timers/promises'
import { readFully } from './files.ts'
import { type LatencyOptions, LatencyTracker } from './latency.ts'

/** The system calls that make a record durable. Tests replace them to inject errors and delays. */
export interface DiskCalls {
  readonly writeSync: (file: number, bytes: Uint8Array, from: number, position: number) => number
  readonly fdatasyncSync: (file: number) => void
  readonly write: (
    file: number,
    bytes: Uint8Array,
    from: number,
    position: number,
  ) => Promise<number>
  readonly fdatasync: (file: number) => Promise<void>
  /** Returns monotonic time in milliseconds. */
  readonly now: () => number
}

export const SYSTEM_CALLS: DiskCalls = {
  writeSync: (file, bytes, from, position) =>
    writeSync(file, bytes, from, bytes.byteLength - from, position),
  fdatasyncSync,
  write: (file, bytes, from, position) =>
    new Promise((written, failed) => {
      write(file, bytes, from, bytes.byteLength - from, position, (error, count) =>
        error === null ? written(count) : failed(error),
      )
    }),
  fdatasync: (file) =>
    new Promise((synced, failed) => {
      fdatasync(file, (error) => (error === null ? synced() : failed(error)))
    }),
  now: () => performance.now(),
}

const PAGE_BYTES = 4096
/** Preallocation chunk, written in one event-loop iteration or one thread pool call. */
const ZEROS = new Uint8Array(64 * PAGE_BYTES)

/**
 * On a thread of its own, a blocking call delays only Raft, whereas a thread pool call queues behind
 * the application's work. The pool is then used only for a disk slow enough to delay heartbeats.
 */
const OWN_THREAD_LATENCY: LatencyOptions = { quickMs: 20, stallMs: 250 }

export interface DiskOptions {
  readonly fsync: boolean
  /** If false, all I/O runs in the thread pool. */
  readonly blocking: boolean
  /** Whether no application code runs on this thread. Default false. */
  readonly hasOwnThread?: boolean | undefined
  readonly calls: DiskCalls
}

/**
 * Persists each record with one write and one fdatasync, either on the event loop or in the thread
 * pool.
 */
export class Disk {
  readonly #fsync: boolean
  readonly #blocking: boolean
  readonly #calls: DiskCalls
  readonly #hasOwnThread: boolean
  readonly #latency: LatencyTracker

  constructor({ fsync, blocking, hasOwnThread = false, calls }: DiskOptions) {
    this.#fsync = fsync
    this.#blocking = blocking
    this.#hasOwnThread = hasOwnThread
    this.#calls = calls
    this.#latency = new LatencyTracker(hasOwnThread ? OWN_THREAD_LATENCY : {})
  }

  /**
   * Writes and syncs `bytes`. Returns undefined if this completed synchronously. System errors are
   * propagated unchanged.
   */
  write(file: number, bytes: Uint8Array, position: number): Promise<void> | undefined {
    const calls = this.#calls
    const begun = calls.now()
    // Without fsync, writes only reach the page cache and are always fast.
    const isQuick = !this.#fsync || this.#latency.usesEventLoop(begun)
    if (!this.#blocking || !isQuick) return this.#writeInPool(file, bytes, position)
    for (let at = 0; at < bytes.byteLength;) at += calls.writeSync(file, bytes, at, position + at)
    if (this.#fsync) calls.fdatasyncSync(file)
    this.#latency.add(begun, calls.now())
    return undefined
  }

  /**
   * Preallocates a file by writing zeros. The caller must sync the final chunk.
   *
   * Blocking mode writes one page at a time, because Linux caches a larger write as one folio,
   * which every later append would dirty and scan in full. Each chunk is synced separately, because
   * syncing an entire segment would stall appends for 30 ms.
   */
  async allocate(file: number, length: number): Promise<void> {
    for (let at = 0; at < length; await setImmediate()) {
      const end = Math.min(at + ZEROS.length, length)
      while (at < end)
        at += this.#blocking
          ? writeSync(file, ZEROS, 0, Math.min(PAGE_BYTES, end - at), at)
          : await SYSTEM_CALLS.write(file, ZEROS.subarray(0, end - at), 0, at)
      if (!this.#fsync || at === length) continue
      if (this.#avoidsPool()) this.#measure(() => this.#calls.fdatasyncSync(file))
      else await SYSTEM_CALLS.fdatasync(file)
    }
  }

  /** Reads `length` bytes at `position`, or fewer at end of file. */
  read(file: FileHandle, position: number, length: number): Promise<Buffer> {
    if (!this.#avoidsPool()) return readFully(file, position, length)
    const read = async (
      ...how: [Uint8Array, number, number, number]
    ): Promise<{ bytesRead: number }> => ({
      bytesRead: this.#measure(() => readSync(file.fd, ...how)),
    })
    return readFully({ read }, position, length)
  }

  /** Whether reads and preallocation, which otherwise use the thread pool, should block instead. */
  #avoidsPool(): boolean {
    return this.#hasOwnThread && this.#blocking && this.#latency.usesEventLoop(this.#calls.now())
  }

  #measure<Result>(call: () => Result): Result {
    const begun = this.#calls.now()
    const result = call()
    this.#latency.add(begun, this.#calls.now())
    return result
  }

  async #writeInPool(file: number, bytes: Uint8Array, position: number): Promise<void> {
    const calls = this.#calls
    for (let at = 0; at < bytes.byteLength;) at += await calls.write(file, bytes, at, position + at)
    if (this.#fsync) await calls.fdatasync(file)
  }
}
