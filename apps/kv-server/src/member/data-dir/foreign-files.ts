/** Detects data of other programs in a data directory. */
import { lstat } from 'node:fs/promises'
import { join } from 'node:path'
import { quoted } from '../../base/text/quoted.ts'

/** The directory in etcd's data directory that contains everything. */
export const ETCD_MEMBER = 'member'

/** Programs by a file name that is typical of their data directories. */
const PROGRAMS: Readonly<Record<string, string>> = {
  [ETCD_MEMBER]: 'etcd',
  CURRENT: 'a LevelDB or RocksDB',
  PG_VERSION: 'PostgreSQL',
  ibdata1: 'MySQL',
  WiredTiger: 'MongoDB',
  'dump.rdb': 'Redis',
}
/** Scripts of container images leave small files, such as one with the member ID. Data is larger. */
const SMALL_FILE_BYTES = 64 << 10

/** Why a member cannot use a directory with these foreign files. Null if all of them are small files. */
export async function reasonAgainst(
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
