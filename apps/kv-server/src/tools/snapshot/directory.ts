/**
 * Reads a stopped member's data directory as a snapshot. The directory is never modified, because
 * it may hold the only copy of the data.
 */
import { isUtf8 } from 'node:buffer'
import { existsSync } from 'node:fs'
import { access, constants, copyFile, mkdir, symlink } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { crc32 } from 'node:zlib'
import { ETCD_STORAGE_VERSION } from '@coracle/etcd-api/internal'
import { type KvContents, salvageKvState } from '@coracle/kv-state-machine'
import { encodeSnapshot } from '@coracle/kv-state-machine/internal'
import { type StateFiles, StorageError } from '@coracle/raft-core'
import { findRejection } from '@coracle/raft-core/internal'
import { fileStateFiles, isDirectoryInUse } from '@coracle/storage-file'
import { ETCD_MEMBER } from '../../member/data-dir/foreign-files.ts'
import {
  filesIn,
  listPartDirectories,
  readIdentity,
  stateLocation,
} from '../../member/data-dir/identity.ts'
import { openState } from '../../member/start/state.ts'
import type { SnapshotSource, SnapshotStatus } from './content.ts'
import type { Scratch } from './scratch.ts'
import { withoutAdvice, openStoppedLog, type StoppedLog } from './stopped-log.ts'

const REJECTIONS = {
  copy: "the directory was rejected as a copy of a running member's, so it may lack acknowledged writes",
  'lost-log': 'the directory was rejected, because it lacks acknowledged writes',
}

/**
 * Opens a data directory. `path` may also point to the `state` or `raft` subdirectory. Rejects if
 * the directory is in use or unreadable.
 */
export async function openDirectory(
  path: string,
  scratch: Scratch,
): Promise<SnapshotSource & Pick<StoppedLog, 'lastEntry'>> {
  const dataDir = findDataDir(resolve(path))
  for (const part of listPartDirectories(dataDir))
    if (await isDirectoryInUse(part))
      throw new Error(
        'its member is running: stop it or, if it serves clients, use `etcdctl snapshot save` or `coracle snapshot save`',
      )
  await using log = await openStoppedLog(dataDir, scratch)
  await using files = await linkedState(dataDir, scratch)
  const rebuilt = openState({ dataDir: scratch.makePath('rebuilt'), fsync: false })
  try {
    const { stateMachine } = rebuilt
    const { contents, lostKeys, ...state } = await salvageKvState(files, {
      log,
      scratch: stateMachine,
    })
    const damage = [...(await checkIdentityFile(dataDir)), ...state.damage]
    if (log.damage !== null) damage.push(log.damage)
    if (contents === null && damage.length === 0 && log.lastEntry?.index === 0)
      throw new Error('its member has never received any data')
    if (contents === null)
      throw new Error(
        [...damage, 'it has no checkpoint, no index and no log from the first write on'].join('; '),
      )
    const rejection = log.stored && findRejection(log.stored)
    if (rejection) damage.push(REJECTIONS[rejection])
    if (log.damage !== null)
      damage.push(`writes after revision ${contents.revision} are lost, if there were any`)
    return {
      damage: [...damage, ...lostKeys.map((key) => `the key ${formatKey(key)} is lost`)],
      lastEntry: log.lastEntry,
      lacksDigest: false,
      // No-op: record checksums were already verified while reading.
      checkDigest: () => Promise.resolve(),
      contents: () => Promise.resolve(contents),
      status: () => computeStatus(contents, stateMachine.keyCount - lostKeys.length),
      [Symbol.asyncDispose]: () => rebuilt[Symbol.asyncDispose](),
    }
  } catch (error) {
    await rebuilt[Symbol.asyncDispose]()
    throw error
  }
}

function findDataDir(path: string): string {
  if (listPartDirectories(path).some((part) => existsSync(part))) return path
  if (listPartDirectories(dirname(path)).includes(path)) return dirname(path)
  throw new Error(
    existsSync(join(path, ETCD_MEMBER))
      ? 'it is a data directory of etcd: use its file member/snap/db, or `coracle migrate`'
      : 'it is neither a file nor the data directory of a member',
  )
}

/**
 * Opens the state files through symlinks in a temporary directory. Opening the original directory
 * would modify it, by taking a lock and deleting incomplete files.
 */
async function linkedState(dataDir: string, scratch: Scratch): Promise<StateFiles> {
  const [from, location] = [stateLocation({ dataDir }), scratch.makePath('state')]
  // Copy the files on Windows, where creating symlinks requires privileges.
  const link = process.platform === 'win32' ? copyFile : symlink
  await mkdir(location)
  for (const name of await filesIn(from)) {
    // Check access first, so that a permission error is not reported as corruption.
    await access(join(from, name), constants.R_OK)
    await link(join(from, name), join(location, name))
  }
  return fileStateFiles({ location, fsync: false })
}

/**
 * Returns a warning if `member.json` is corrupted. A missing file is not an error, because the
 * member may never have started.
 */
async function checkIdentityFile(dataDir: string): Promise<readonly string[]> {
  try {
    await readIdentity(dataDir)
  } catch (error) {
    if (error instanceof StorageError) return [withoutAdvice(error)]
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
  }
  return []
}

async function computeStatus(contents: KvContents, totalKey: number): Promise<SnapshotStatus> {
  let [hash, totalSize] = [0, 0]
  for await (const chunk of encodeSnapshot(contents)) {
    hash = crc32(chunk, hash)
    totalSize += chunk.length
  }
  return { hash, revision: contents.revision, totalKey, totalSize, version: ETCD_STORAGE_VERSION }
}

function formatKey(key: Uint8Array): string {
  const bytes = Buffer.from(key)
  return isUtf8(bytes) ? JSON.stringify(bytes.toString()) : `0x${bytes.toString('hex')}`
}
