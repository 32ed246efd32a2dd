import { createHash, randomBytes } from 'node:crypto'
import { close, existsSync, open } from 'node:fs'
import { mkdir, readdir, realpath, stat, symlink, unlink } from 'node:fs/promises'
import { connect, createServer, type Server } from 'node:net'
import { join, resolve } from 'node:path'
import { promisify } from 'node:util'
import { StorageError } from '@coracle/raft-core'
import { checkLocation } from './arguments.ts'
import { attempt } from './errors.ts'

export const LOCK_FILE: RegExp = /^lock-[0-9a-f]{16}$/

/** The longest path of a socket on macOS and the BSDs; Linux allows four bytes more. */
const MAX_SOCKET_PATH_BYTES = 103
/** Versions of Node pad a shorter abstract name differently, and would not find each other. */
const ABSTRACT_NAME_BYTES = 108
/** Not `$TMPDIR`, which is long on macOS, and may differ between two processes. */
const TEMPORARY = '/tmp'
/** How FAT, SMB, 9p and the shared folders of virtual machines refuse to create a socket. */
const NO_SOCKETS: readonly unknown[] = ['EPERM', 'ENOTSUP', 'EOPNOTSUPP', 'ENOSYS', 'EINVAL', 'EIO']

/**
 * Locks a directory until the lock is disposed or the process ends, however it ends. Rejects with a
 * `LOCKED` StorageError if another storage holds the lock.
 *
 * Node has no flock. The owner listens on a Unix socket in the directory instead: the kernel refuses
 * connections to it as soon as the process is gone, also those from other containers. Every process
 * first listens on a socket of its own, and then connects to all others. If two do so at once, at
 * least one of them finds the other.
 */
export function lockDirectory(location: string): Promise<AsyncDisposable> {
  return attempt(location, async () => {
    const lock = await (process.platform === 'win32' ? lockOutside : lockAnywhere)(location)
    if (lock !== null) return lock
    const message = 'is in use by another process; stop that process or use another directory'
    throw new StorageError('LOCKED', message, { location })
  })
}

/**
 * Whether a running process uses the directory of a storage or of state files. Changes nothing in it. False
 * if it does not exist; rejects with an `IO_FAILED` StorageError if it cannot be read.
 */
export async function isDirectoryInUse(location: string): Promise<boolean> {
  checkLocation(location)
  return await attempt(location, async () => {
    if (!existsSync(location)) return false
    if (await hasListener(location)) return true
    const place = await placeOutside(location)
    if ('name' in place) return await isListening(place.name)
    return existsSync(place.directory) && (await hasListener(place.directory))
  })
}

/** Null: another process has the lock. */
type Lock = AsyncDisposable | null

function lockAnywhere(location: string): Promise<Lock> {
  return lockInside(location).catch((error: NodeJS.ErrnoException) => {
    if (error.syscall === 'listen' && NO_SOCKETS.includes(error.code)) return lockOutside(location)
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
    // Another process may have removed the file, if it connected just before this one listened.
    isLocked = existsSync(file)
    return isLocked ? { [Symbol.asyncDispose]: unlock } : null
  } finally {
    if (!isLocked) await unlock()
  }
}

/** For a directory that cannot hold a socket. Other containers do not see this lock. */
async function lockOutside(location: string): Promise<Lock> {
  const place = await placeOutside(location)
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

/** Named pipes of Windows and abstract sockets of Linux have no files, and each has one owner. */
async function placeOutside(
  location: string,
): Promise<{ readonly name: string } | { readonly directory: string }> {
  const path = await realpath(location)
  if (process.platform === 'win32') return { name: `\\\\.\\pipe\\${nameFor(path.toLowerCase())}` }
  // Not the inode: some of these file systems number their files anew while they are mounted.
  const name = nameFor(`${(await stat(path)).dev}:${path}`)
  return process.platform === 'linux'
    ? { name: `\0${name}`.padEnd(ABSTRACT_NAME_BYTES, '-') }
    : { directory: join(TEMPORARY, name) }
}

function nameFor(directory: string): string {
  return `coracle-storage-${createHash('sha256').update(directory).digest('hex')}`
}

/** A path to the directory that leaves room for the name of a socket. It is valid until disposal. */
async function shortPathTo(
  directory: string,
): Promise<AsyncDisposable & { readonly path: string }> {
  if (Buffer.byteLength(join(directory, newLockName())) <= MAX_SOCKET_PATH_BYTES)
    return { path: directory, [Symbol.asyncDispose]: () => Promise.resolve() }
  // A container may have no writable directory for the link.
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
    // Exclusive: in a worker of `node:cluster`, the primary would listen otherwise.
    server.listen({ path, exclusive: true }, listening)
  })
  return server.unref()
}

/**
 * Not `rm`, which looks at the file first: after it has seen a socket, Node 20 follows no links to modules, and
 * so breaks the next import of a program that pnpm has installed (nodejs/node#51142).
 */
async function removeSocket(path: string): Promise<void> {
  await unlink(path).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw error
  })
}

async function stopListening(server: Server): Promise<void> {
  await new Promise<void>((closed) => server.close(() => closed()))
}

/** Whether a process listens on the socket. One that is too busy to accept does. */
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
