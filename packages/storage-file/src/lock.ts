import { createHash, randomBytes } from 'node:crypto'
import { close, existsSync, open } from 'node:fs'
import { mkdir, readdir, realpath, stat, symlink, unlink } from 'node:fs/promises'
import { connect, createServer, type Server } from 'node:net'
import { join, resolve } from 'node:path'
import { promisify } from 'node:util'
import { StorageError } from '@coracle/raft-core'
import { abstractSocketPath, hasErrorCode } from '@coracle/raft-core/internal'
import { checkLocation } from './arguments.ts'
import { attempt } from './errors.ts'

export const LOCK_FILE: RegExp = /^lock-[0-9a-f]{16}$/

/** Maximum Unix socket path length on macOS and BSD. Linux allows 107 bytes. */
const MAX_SOCKET_PATH_BYTES = 103
/** `$TMPDIR` is unsuitable because it is long on macOS and can differ between processes. */
const TEMPORARY = '/tmp'
/**
 * Errors from file systems that do not support sockets, such as FAT, SMB, 9p and VM shared folders.
 */
const NO_SOCKETS = ['EPERM', 'ENOTSUP', 'EOPNOTSUPP', 'ENOSYS', 'EINVAL', 'EIO']

/**
 * Locks a directory until the lock is disposed or the process exits or crashes. Rejects with a
 * `LOCKED` StorageError if it is already locked.
 *
 * Node has no flock, so the holder listens on a Unix socket in the directory. A stale socket
 * refuses connections, which also works across containers. Each process listens on its own socket
 * before probing the others, so at least one of two racing processes detects the conflict.
 */
export function lockDirectory(location: string): Promise<AsyncDisposable> {
  return attempt(location, async () => {
    const lock = await (process.platform === 'win32' ? lockOutside : lockAnywhere)(location)
    if (lock !== null) return lock
    const message =
      'is in use by another process, or is still open in this one; stop that process, close the storage, or use another directory'
    throw new StorageError('LOCKED', message, { location })
  })
}

/**
 * Returns whether a running process has locked a storage or state directory, without modifying it.
 * Returns false if the directory does not exist, and rejects with an `IO_FAILED` StorageError if it
 * is unreadable.
 */
export async function isDirectoryInUse(location: string): Promise<boolean> {
  checkLocation(location)
  return await attempt(location, async () => {
    if (!existsSync(location)) return false
    if (await hasListener(location)) return true
    const place = await fallbackLockAddress(location)
    if ('name' in place) return await isListening(place.name)
    return existsSync(place.directory) && (await hasListener(place.directory))
  })
}

/** An acquired lock, or null if another process holds it. */
type Lock = AsyncDisposable | null

function lockAnywhere(location: string): Promise<Lock> {
  return lockInside(location).catch((error: NodeJS.ErrnoException) => {
    if (error.syscall === 'listen' && hasErrorCode(error, NO_SOCKETS)) return lockOutside(location)
    throw error
  })
}

async function lockInside(directory: string): Promise<Lock> {
  const name = newLockName()
  const file = resolve(directory, name)
  await using short = await shortPathTo(directory)
  const server = await listen(join(short.path, name))
  const unlock = async (): Promise<void> => {
    await stopListening(server)
    await removeSocket(file)
  }
  let isLocked = false
  try {
    for (const other of await locksIn(directory)) {
      if (other === name) continue
      if (await isListening(join(short.path, other))) return null
      await removeSocket(join(directory, other))
    }
    // A racing process may have deleted our socket as stale just before we started listening.
    isLocked = existsSync(file)
    return isLocked ? { [Symbol.asyncDispose]: unlock } : null
  } finally {
    if (!isLocked) await unlock()
  }
}

/**
 * Fallback for file systems without socket support. This lock is not visible to other containers.
 */
async function lockOutside(location: string): Promise<Lock> {
  const place = await fallbackLockAddress(location)
  if ('directory' in place) {
    await mkdir(place.directory, { recursive: true, mode: 0o700 })
    return await lockInside(place.directory)
  }
  try {
    const server = await listen(place.name)
    return { [Symbol.asyncDispose]: () => stopListening(server) }
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EADDRINUSE') return null
    throw error
  }
}

/**
 * Returns the fallback lock address: a named pipe on Windows, an abstract socket on Linux, or a
 * temporary directory elsewhere.
 */
async function fallbackLockAddress(
  location: string,
): Promise<{ readonly name: string } | { readonly directory: string }> {
  const path = await realpath(location)
  if (process.platform === 'win32') return { name: `\\\\.\\pipe\\${nameFor(path.toLowerCase())}` }
  // Use the path, because inode numbers are not stable on some of these file systems.
  const name = nameFor(`${(await stat(path)).dev}:${path}`)
  return process.platform === 'linux'
    ? { name: abstractSocketPath(name) }
    : { directory: join(TEMPORARY, name) }
}

function nameFor(directory: string): string {
  return `coracle-storage-${createHash('sha256').update(directory).digest('hex')}`
}

/** Returns an alias for the directory that fits the socket path limit. Valid until disposed. */
async function shortPathTo(
  directory: string,
): Promise<AsyncDisposable & { readonly path: string }> {
  if (Buffer.byteLength(join(directory, newLockName())) <= MAX_SOCKET_PATH_BYTES)
    return { path: directory, [Symbol.asyncDispose]: () => Promise.resolve() }
  // Prefer /proc, because a container may have no writable directory for a symlink.
  if (process.platform === 'linux' && existsSync('/proc/self/fd')) {
    const descriptor = await promisify(open)(directory, 'r')
    const path = `/proc/self/fd/${descriptor}`
    return { path, [Symbol.asyncDispose]: () => promisify(close)(descriptor) }
  }
  const path = join(TEMPORARY, `coracle-${newLockName()}`)
  await symlink(resolve(directory), path)
  return { path, [Symbol.asyncDispose]: () => unlink(path) }
}

function newLockName(): string {
  return `lock-${randomBytes(8).toString('hex')}`
}

async function locksIn(directory: string): Promise<readonly string[]> {
  return (await readdir(directory)).filter((name) => LOCK_FILE.test(name))
}

async function hasListener(directory: string): Promise<boolean> {
  await using short = await shortPathTo(directory)
  for (const name of await locksIn(directory))
    if (await isListening(join(short.path, name))) return true
  return false
}

async function listen(path: string): Promise<Server> {
  const server = createServer((socket) => socket.destroy())
  await new Promise<void>((listening, failed) => {
    server.once('error', failed)
    // Without `exclusive`, a `node:cluster` worker would delegate listening to the primary.
    server.listen({ path, exclusive: true }, listening)
  })
  return server.unref()
}

/**
 * Uses `unlink` because `rm` stats the file first. On Node 20, calling stat on a socket breaks
 * symlink resolution for the next import under pnpm (nodejs/node#51142).
 */
async function removeSocket(path: string): Promise<void> {
  await unlink(path).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw error
  })
}

async function stopListening(server: Server): Promise<void> {
  await new Promise<void>((closed) => server.close(() => closed()))
}

/** Whether a process is listening on the socket. A full accept backlog counts as listening. */
function isListening(path: string): Promise<boolean> {
  return new Promise((answer) => {
    const socket = connect({ path })
    socket.on('connect', () => {
      socket.destroy()
      answer(true)
    })
    socket.on('error', (error: NodeJS.ErrnoException) =>
      answer(error.code !== 'ECONNREFUSED' && error.code !== 'ENOENT'),
    )
  })
}
