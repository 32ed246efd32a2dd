/** From an address to an archive. */
import { tmpdir } from 'node:os'
import { checkObject, checkString } from '@coracle/raft-core/checks'
import { directoryStore } from '../store/directory.ts'
import { resolveS3, type Variables } from '../store/s3-settings.ts'
import { s3Store } from '../store/s3.ts'
import type { Store } from '../store/store.ts'
import { Archive } from './archive.ts'
import { readKey } from './key.ts'

export interface ArchiveOptions {
  /**
   * The path of a file with 32 random bytes: raw, in hexadecimal or in base64. All files of the archive are
   * encrypted with this key. Default: none is.
   */
  readonly keyFile?: string | undefined
  /**
   * Where a full backup is kept, without a name and unencrypted, while it is sent or restored. Default: the
   * directory for temporary files.
   */
  readonly scratch?: string | undefined
  /** Has the `AWS_` variables for an s3:// address. Default: `process.env`. */
  readonly env?: Readonly<Record<string, string | undefined>> | undefined
}

/** Throws a TypeError or RangeError. `names` are the caller's own options; the first is the address. */
export function checkArchiveOptions(
  options: ArchiveOptions,
  names: readonly [string, ...string[]],
): void {
  checkObject('options', options)
  const known = [...names, 'keyFile', 'scratch', 'env']
  const unknown = Object.keys(options).find((name) => !known.includes(name))
  if (unknown !== undefined)
    throw new TypeError(`unknown option ${unknown}: there are ${known.join(', ')}`)
  for (const name of [names[0], 'keyFile', 'scratch']) {
    const value: unknown = Reflect.get(options, name)
    if (name === names[0] || value !== undefined) checkString(name, value)
    if (value === '') throw new RangeError(`${name} must not be empty`)
  }
  if (options.env !== undefined) checkObject('env', options.env)
}

/** Sends no request. */
export async function openArchive(
  address: string,
  { keyFile, env = process.env }: ArchiveOptions,
): Promise<Archive> {
  const key = keyFile === undefined ? null : await readKey(keyFile)
  return new Archive(await openStore(address, env), key)
}

export function resolveScratch({ scratch = tmpdir() }: ArchiveOptions): string {
  return scratch
}

async function openStore(address: string, variables: Variables): Promise<Store> {
  // A mistyped bucket must not become a folder on the disk that the backup is meant to outlive.
  const [, scheme] = /^\s*([a-z][a-z\d+]+):/i.exec(address) ?? []
  if (scheme === undefined) return directoryStore(address)
  if (scheme.toLowerCase() === 's3') return await s3Store(resolveS3(address, variables))
  throw new RangeError(
    `an archive is a directory or s3://BUCKET/PREFIX, and not ${scheme}:. For another store than Amazon's, set AWS_ENDPOINT_URL`,
  )
}
