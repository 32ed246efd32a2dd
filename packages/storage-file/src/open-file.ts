import { closeSync, fstatSync, openSync, read, readSync } from 'node:fs'

/** A read handle for an immutable file. Closing is deferred until in-flight reads finish. */
export class OpenFile {
  readonly #descriptor: number
  readonly #bytes: number
  #reads = 0
  #isClosed = false

  /** Throws if the file does not exist. */
  constructor(path: string) {
    this.#descriptor = openSync(path, 'r')
    this.#bytes = fstatSync(this.#descriptor).size
  }

  /** Reads synchronously. */
  readNow(offset: number, length: number, into?: Uint8Array): Uint8Array {
    const bytes = this.#allocate(offset, length, into)
    for (let at = 0; at < bytes.byteLength;)
      at += checkRead(readSync(this.#descriptor, bytes, at, bytes.byteLength - at, offset + at))
    return bytes
  }

  /** Reads asynchronously in the thread pool. */
  async read(offset: number, length: number, into?: Uint8Array): Promise<Uint8Array> {
    const bytes = this.#allocate(offset, length, into)
    this.#reads += 1
    try {
      for (let at = 0; at < bytes.byteLength;) at += await this.#readPart(bytes, at, offset + at)
      return bytes
    } finally {
      this.#reads -= 1
      this.#closeIfUnused()
    }
  }

  close(): void {
    this.#isClosed = true
    this.#closeIfUnused()
  }

  #closeIfUnused(): void {
    if (this.#isClosed && this.#reads === 0) closeSync(this.#descriptor)
  }

  #allocate(offset: number, length: number, into?: Uint8Array): Uint8Array {
    const available = Math.max(0, Math.min(length, this.#bytes - offset))
    return into?.byteLength === available ? into : allocate(available)
  }

  #readPart(bytes: Uint8Array, at: number, position: number): Promise<number> {
    return new Promise((done, failed) => {
      read(this.#descriptor, bytes, at, bytes.byteLength - at, position, (error, count) => {
        if (error !== null) return failed(error)
        try {
          done(checkRead(count))
        } catch (truncated) {
          failed(truncated)
        }
      })
    })
  }
}

/** Throws on unexpected end of file, which would otherwise cause an infinite loop. */
function checkRead(count: number): number {
  if (count === 0) throw new Error('the file was truncated')
  return count
}

/** Small reads share a slab to avoid allocation overhead. Each result retains its entire slab. */
const SLAB_BYTES = 64 * 1024
let slab: ArrayBufferLike = new ArrayBuffer(0)
let slabFree = 0

/** Allocates uninitialized memory. This is safe because reads either fill the buffer or fail. */
function allocate(length: number): Uint8Array {
  if (length > SLAB_BYTES / 4)
    return new Uint8Array(Buffer.allocUnsafeSlow(length).buffer, 0, length)
  if (length > slabFree) {
    slab = Buffer.allocUnsafeSlow(SLAB_BYTES).buffer
    slabFree = SLAB_BYTES
  }
  slabFree -= length
  return new Uint8Array(slab, slabFree, length)
}
