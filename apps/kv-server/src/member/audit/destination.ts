/** Audit log destinations: a file, a named pipe or stdout. */
import { constants, write } from 'node:fs'
import { type FileHandle, open, stat } from 'node:fs/promises'
import { promisify } from 'node:util'
import { isDiskFull } from '@coracle/raft-core/internal'

export interface Destination extends AsyncDisposable {
  /**
   * Reopens the file after log rotation. Resolves with true if the file was replaced or truncated.
   */
  refresh(): Promise<boolean>
  /** Resolves with the number of bytes written. Rejects with EAGAIN if the pipe is full. */
  write(bytes: Uint8Array): Promise<number>
}

const NEWLINE = 0x0a

/**
 * Opens the audit log output. Rejects if the file is not writable. A full disk is not treated as an
 * error.
 */
export async function openDestination(path: string): Promise<Destination> {
  if (path === 'stdout') return standardOutput()
  if ((await stat(path).catch(() => null))?.isFIFO()) return namedPipe(path)
  let file = await openFile(path).catch(nullIfFull)
  return {
    async refresh() {
      const named = await stat(path, { bigint: true }).catch(() => null)
      if (file !== null && named?.ino === file.ino && named.dev === file.dev)
        return named.isFile() && named.size === 0n
      const previous = file
      file = await openFile(path)
      await previous?.handle.close()
      return true
    },
    async write(bytes) {
      file ??= await openFile(path)
      return (await file.handle.write(bytes)).bytesWritten
    },
    [Symbol.asyncDispose]: async () => await file?.handle.close(),
  }
}

/**
 * Ignores disk-full errors, so that the server can still start. The first write tries to open the
 * file again and reports any error.
 */
function nullIfFull(error: NodeJS.ErrnoException): null {
  if (isDiskFull(error)) return null
  throw error
}

async function openFile(path: string): Promise<{ handle: FileHandle; dev: bigint; ino: bigint }> {
  const handle = await open(path, 'a+', 0o600)
  try {
    const { dev, ino, size } = await handle.stat({ bigint: true })
    if (size > 0n) await endLastLine(handle, Number(size))
    return { handle, dev, ino }
  } catch (error) {
    await handle.close()
    throw error
  }
}

/**
 * Appends a newline if the file does not end with one. A previous process may have left a partial
 * line when the disk was full.
 */
async function endLastLine(handle: FileHandle, size: number): Promise<void> {
  const { buffer } = await handle.read(Buffer.alloc(1), 0, 1, size - 1)
  if (buffer[0] !== NEWLINE) await handle.write('\n')
}

/**
 * Writes to a named pipe. If the pipe has no reader, writes fail and the records stay queued
 * instead of being lost.
 */
function namedPipe(path: string): Destination {
  let handle: FileHandle | undefined
  return {
    refresh: () => Promise.resolve(false),
    async write(bytes) {
      handle ??= await open(path, constants.O_WRONLY | constants.O_NONBLOCK)
      return (await handle.write(bytes)).bytesWritten
    },
    [Symbol.asyncDispose]: async () => await handle?.close(),
  }
}

function standardOutput(): Destination {
  // Accessing `process.stdout` has the side effect of making the pipe non-blocking. Otherwise a
  // write to a full pipe could prevent the process from exiting.
  const { fd } = process.stdout
  return {
    refresh: () => Promise.resolve(false),
    write: async (bytes) => (await promisify(write)(fd, bytes)).bytesWritten,
    [Symbol.asyncDispose]: () => Promise.resolve(),
  }
}
