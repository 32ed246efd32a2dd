/** Detects other programs' files in a data directory. */
import { lstat } from 'node:fs/promises'
import { join } from 'node:path'
import { quoted } from '../../base/text/quoted.ts'

/** The subdirectory in which etcd stores all its data. */
export const ETCD_MEMBER = 'member'

/** Maps well-known file names to the programs that create them. */
const PROGRAMS: Readonly<Record<string, string>> = {
  [ETCD_MEMBER]: 'etcd',
  CURRENT: 'a LevelDB or RocksDB',
  PG_VERSION: 'PostgreSQL',
  ibdata1: 'MySQL',
  WiredTiger: 'MongoDB',
  'dump.rdb': 'Redis',
}
/**
 * The size limit for unrecognised files in the data directory. Small files are allowed because
 * container entrypoint scripts often create them, for example to store a member ID.
 */
const SMALL_FILE_BYTES = 64 << 10

/**
 * Checks a data directory for unrecognised files. Returns an error message if it appears to contain
 * another program's data, and null otherwise.
 */
export async function findDirectoryConflict(
  dataDir: string,
  names: readonly string[],
): Promise<string | null> {
  const known = names.find((name) => Object.hasOwn(PROGRAMS, name))
  if (known !== undefined) {
    const remedy =
      known === ETCD_MEMBER
        ? `run \`coracle migrate --data-dir ${quoted(dataDir)}\` to migrate it`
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
