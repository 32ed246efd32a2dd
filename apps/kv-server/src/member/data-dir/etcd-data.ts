/**
 * Detects whether etcd's data changed after a migration. `coracle migrate` copies the data and
 * leaves etcd's files in the directory. If etcd later runs again, or a restore job replaces those
 * files, Coracle would silently serve outdated data.
 */
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { open, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Log } from '../../base/log/log.ts'
import { replaceFile } from './durable.ts'
import { ETCD_MEMBER } from './foreign-files.ts'

/**
 * The file that stores the etcd database fingerprint. It is a dotfile so that older releases ignore
 * it.
 */
export const ETCD_FINGERPRINT = '.etcd-fingerprint'
const ABSENT = 'absent'
/**
 * The number of leading bytes of the etcd database to hash for the fingerprint. This covers both
 * bbolt meta pages, so the fingerprint changes with every etcd commit.
 */
const META_BYTES = 128 << 10

export function etcdDatabaseLocation(dataDir: string): string {
  return join(dataDir, ETCD_MEMBER, 'snap', 'db')
}

export async function recordEtcdData(dataDir: string): Promise<void> {
  await replaceFile(join(dataDir, ETCD_FINGERPRINT), await readFingerprint(dataDir))
}

/** Whether the etcd database matches the recorded fingerprint. */
export async function isEtcdDataRecorded(dataDir: string): Promise<boolean> {
  const path = join(dataDir, ETCD_FINGERPRINT)
  return existsSync(path) && (await readFile(path, 'utf8')) === (await readFingerprint(dataDir))
}

/**
 * Checks whether the etcd database changed since its fingerprint was saved. If no fingerprint was
 * saved yet, saves it and returns false.
 */
export async function hasNewEtcdData(dataDir: string, log: Log): Promise<boolean> {
  const isPresent = existsSync(etcdDatabaseLocation(dataDir))
  if (existsSync(join(dataDir, ETCD_FINGERPRINT)))
    return isPresent && !(await isEtcdDataRecorded(dataDir))
  if (isPresent)
    log.warn(
      { path: join(dataDir, ETCD_MEMBER) },
      'the etcd data in this directory is not served: any writes to etcd since `coracle migrate` are missing',
    )
  // A full disk must not prevent startup.
  await recordEtcdData(dataDir).catch((error: unknown) =>
    log.warn(
      { error: String(error) },
      `failed to write ${ETCD_FINGERPRINT}; the next start retries`,
    ),
  )
  return false
}

async function readFingerprint(dataDir: string): Promise<string> {
  const path = etcdDatabaseLocation(dataDir)
  if (!existsSync(path)) return ABSENT
  await using file = await open(path)
  const { buffer } = await file.read(new Uint8Array(META_BYTES), 0, META_BYTES, 0)
  return createHash('sha256').update(buffer).digest('hex')
}
