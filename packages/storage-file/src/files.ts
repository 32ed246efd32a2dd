/** Durable and complete operations on files. */
import { fsync } from 'node:fs'
import { open, type FileHandle, rename } from 'node:fs/promises'
import { dirname } from 'node:path'
import { promisify } from 'node:util'
import { syncDirectory } from './sync-directory.ts'

/**
 * Flushes a file's content and size. Not `FileHandle.sync()`, which Yarn's Plug'n'Play does not
 * implement.
 */
export async function syncFile(file: FileHandle): Promise<void> {
  await promisify(fsync)(file.fd)
}

/** Syncs a long file in parts, each while the next one is written. */
export class BackgroundSync {
  readonly #file: FileHandle
  #last = Promise.resolve()
  #isSyncing = false

  constructor(file: FileHandle) {
    this.#file = file
  }

  get isSyncing(): boolean {
    return this.#isSyncing
  }

  /** Begins a sync when the previous one has ended. Rejects if that one failed. */
  async begin(): Promise<void> {
    await this.#last
    this.#isSyncing = true
    this.#last = syncFile(this.#file).finally(() => (this.#isSyncing = false))
    this.#last.catch(() => {})
  }

  /** Resolves when all that was written is durable. */
  async finish(): Promise<void> {
    await this.begin()
    await this.#last
  }

  /** Resolves when the file can be closed. */
  async settled(): Promise<void> {
    await Promise.allSettled([this.#last])
  }
}

/** Writes all of `bytes`: a single write may be partial. */
export async function writeFully(
  file: FileHandle,
  bytes: Uint8Array,
  position: number,
): Promise<void> {
  for (let at = 0; at < bytes.byteLength;) {
    const { bytesWritten } = await file.write(bytes, at, bytes.byteLength - at, position + at)
    at += bytesWritten
  }
}

/**
 * Reads `length` bytes from `position` on, or as many as there are.
 *
 * @internal
 */
export async function readFully(
  file: {
    read(
      into: Uint8Array,
      at: number,
      length: number,
      position: number,
    ): Promise<{ readonly bytesRead: number }>
  },
  position: number,
  length: number,
): Promise<Buffer> {
  const bytes = Buffer.allocUnsafeSlow(length)
  let filled = 0
  while (filled < length) {
    const { bytesRead } = await file.read(bytes, filled, length - filled, position + filled)
    if (bytesRead === 0) break
    filled += bytesRead
  }
  return bytes.subarray(0, filled)
}

/** Atomically replaces a small file: a crash leaves the old content or the new one. */
export async function replaceFile(
  path: string,
  bytes: Uint8Array,
  { fsync: isSynced }: { readonly fsync: boolean },
): Promise<void> {
  const temporary = `${path}.new`
  const file = await open(temporary, 'w', 0o600)
  try {
    await writeFully(file, bytes, 0)
    if (isSynced) await syncFile(file)
  } finally {
    await file.close()
  }
  // The content is durable before it gets the name, or a power loss could leave the name on an
  // empty file. The rename itself is durable only with the directory.
  await rename(temporary, path)
  if (isSynced) await syncDirectory(dirname(path))
}
