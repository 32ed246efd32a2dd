/**
 * LevelDB's own lock is an `fcntl` lock, which ends when the process closes any descriptor of `LOCK`. A copy
 * of the directory does that, and so does LevelDB when it rejects a second open. The next process to open
 * the directory would then delete the write-ahead log that is still being written.
 *
 * This additional lock creates no file, because `fs.cp` rejects a directory that contains a socket.
 */
import { once } from 'node:events'
import { close, constants, fstatSync, open } from 'node:fs'
import { createServer } from 'node:net'
import { type as systemName } from 'node:os'
import { promisify } from 'node:util'
import { StorageError } from '@coracle/raft-core'
import { abstractSocketPath, emitWarning, type Warn } from '@coracle/raft-core/internal'
import { lockedError } from './errors.ts'

/** Makes `open` take an `flock` on macOS and the BSDs. Node.js does not export this flag. */
const O_EXLOCK = 0x20

type Release = () => Promise<void>

export interface DirectoryLock {
  release(): Promise<void>
}

/** Locks a directory until the lock is released or the thread exits. Rejects with `LOCKED` if it is in use. */
export async function lockDirectory(
  location: string,
  warn: Warn = emitWarning,
): Promise<DirectoryLock> {
  const release = await acquire(location).catch(({ code, message }: NodeJS.ErrnoException) => {
    // The name of an abstract socket has a null byte, which would make a log look like a binary file.
    const cause = Object.assign(new Error(message.replace('\0', '@')), { code })
    if (code === 'EADDRINUSE' || code === 'EAGAIN') throw lockedError(location, cause)
    const warning = `has only the engine's lock, so this process must not copy it or open it twice: ${String(cause)}`
    warn(new StorageError('IO_FAILED', warning, { location }).message, 'WEAK_LOCK')
    return releaseNothing
  })
  let releasing: Promise<void> | null = null
  return { release: () => (releasing ??= release()) }
}

async function acquire(location: string): Promise<Release> {
  if (systemName() === 'Linux') return await lockWithSocket(location)
  if (/Darwin|BSD/.test(systemName())) return await lockWithFlag(location)
  // On Windows, the engines' locks belong to a handle, and need no help.
  return releaseNothing
}

async function releaseNothing(): Promise<void> {}

/** Listens on an abstract socket that is named after the inode, so that all paths lead to the same lock. */
async function lockWithSocket(location: string): Promise<Release> {
  // While the directory is open, its inode number cannot change or pass to another directory.
  const descriptor = await promisify(open)(location, 'r')
  const server = createServer((socket) => socket.destroy()).unref()
  const release = async (): Promise<void> => {
    await once(server.close(), 'close')
    await promisify(close)(descriptor)
  }
  try {
    const { dev, ino } = fstatSync(descriptor, { bigint: true })
    const path = abstractSocketPath(`coracle-level-${dev}-${ino}`)
    // Without `exclusive`, a `node:cluster` worker would delegate listening to the primary.
    await once(server.listen({ path, exclusive: true }), 'listening')
    // A connection that cannot be accepted does not affect the lock.
    server.on('error', () => {})
    return release
  } catch (error) {
    await release()
    throw error
  }
}

async function lockWithFlag(location: string): Promise<Release> {
  const descriptor = await promisify(open)(location, O_EXLOCK | constants.O_NONBLOCK)
  return () => promisify(close)(descriptor)
}
