/**
 * etcd's own data in a data directory: `migrate` leaves it there, and a member never reads it. If it changes,
 * etcd has run again or a restore job has replaced it, and the operator expects it to be served.
 */
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { open, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Log } from '../../base/log/log.ts'
import { replaceFile } from './durable.ts'
import { ETCD_MEMBER } from './foreign-files.ts'

/** Contains the fingerprint of etcd's database. Hidden, so that earlier releases ignore it. */
export const ETCD_FINGERPRINT = '.etcd-fingerprint'
const ABSENT = 'absent'
/** Covers both meta pages at every page size. Each commit of bbolt changes one of them. */
const META_BYTES = 128 << 10

export function etcdDatabaseLocation(dataDir: string): string {
  return join(dataDir, ETCD_MEMBER, 'snap', 'db')
}

export async function recordEtcdData(dataDir: string): Promise<void> {
  await replaceFile(join(dataDir, ETCD_FINGERPRINT), await readFingerprint(dataDir))
}

/** Whether etcd's data is the recorded one. */
export async function isEtcdDataRecorded(dataDir: string): Promise<boolean> {
  const path = join(dataDir, ETCD_FINGERPRINT)
  return existsSync(path) && (await readFile(path, 'utf8')) === (await readFingerprint(dataDir))
}

/** Whether there is data of etcd that differs from the recorded one. The first call in a directory records it. */
export async function hasNewEtcdData(dataDir: string, log: Log): Promise<boolean> {
  const isPresent = existsSync(etcdDatabaseLocation(dataDir))
  if (existsSync(join(dataDir, ETCD_FINGERPRINT)))
    return isPresent && !(await isEtcdDataRecorded(dataDir))
  if (isPresent)
    log.warn(
      { path: join(dataDir, ETCD_MEMBER) },
      'data of etcd is not served: if etcd has written there since `coracle migrate`, those writes are missing',
    )
  // A member must start on a full disk, too.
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
