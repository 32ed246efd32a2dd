/** Detects other programs' files in a data directory. */
import { lstat } from 'node:fs/promises'
import { join } from 'node:path'
import { quoted } from '../../base/text/quoted.ts'

/** The subdirectory in which etcd stores all its data. */
export const ETCD_MEMBER = 'member'

/** Maps characteristic file names to the programs that create them. */
const PROGRAMS: Readonly<Record<string, string>> = {
  [ETCD_MEMBER]: 'etcd',
  CURRENT: 'a LevelDB or RocksDB',
  PG_VERSION: 'PostgreSQL',
  ibdata1: 'MySQL',
  WiredTiger: 'MongoDB',
  'dump.rdb': 'Redis',
}
/**
 * Files up to this size are tolerated, because container entrypoint scripts leave small files such
 * as a member ID.
 */
const SMALL_FILE_BYTES = 64 << 10

/**
 * Returns the reason that these unknown files make the directory unusable, or null if they are all
 * small regular files.
 */
export async function findDirectoryConflict(
  dataDir: string,
  names: readonly string[],
): Promise<string | null> {
  const known = names.find((name) => Object.hasOwn(PROGRAMS, name))
  if (known !== undefined) {
    const remedy =
      known === ETCD_MEMBER
        ? `\`coracle migrate --data-dir ${quoted(dataDir)}\` takes it over`
        : 'use another directory'
    return `contains data of ${PROGRAMS[known]}: ${known}; ${remedy}`
  }
  for (const name of names) {
    const found = await lstat(join(dataDir, name))
    if (!found.isFile() || found.size > SMALL_FILE_BYTES)
      return `contains other data: ${name}; use another directory`
  }
  return null
}
