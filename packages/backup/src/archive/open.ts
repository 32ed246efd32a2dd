/** Validates archive options and opens the archive. */
import { tmpdir } from 'node:os'
import { checkObject, checkOptionNames, checkString } from '@coracle/raft-core/checks'
import { Archive } from './archive.ts'
import { readKey } from './key.ts'
import { type Platform, systemPlatform } from './platform.ts'

export interface ArchiveOptions {
  /**
   * Path to an encryption key of 32 random bytes (raw, hex or base64), used for all archive files.
   * By default the archive is not encrypted.
   */
  readonly keyFile?: string | undefined
  /**
   * Directory for temporary files, which hold a full backup during an upload or restore. The files
   * are not encrypted, and are unlinked as soon as they are opened. Defaults to the system
   * temporary directory.
   */
  readonly scratch?: string | undefined
  /**
   * The `AWS_*` environment variables to use for S3. If you set this option, it must include an
   * access key. By default, credentials come from `process.env` or the AWS SDK's provider chain.
   */
  readonly env?: Readonly<Record<string, string | undefined>> | undefined
  /** @internal */
  readonly platform?: Platform | undefined
}

/**
 * Validates the common archive options, and throws a TypeError or RangeError if any are invalid.
 * `names` lists the caller's own options, starting with the location option (`to` or `from`).
 */
export function checkArchiveOptions(
  options: ArchiveOptions,
  names: readonly [string, ...string[]],
): void {
  checkObject('options', options)
  const known = [...names, 'keyFile', 'scratch', 'env']
  checkOptionNames('options', options, known, { unlisted: ['platform'] })
  for (const name of [names[0], 'keyFile', 'scratch']) {
    const value: unknown = Reflect.get(options, name)
    if (name === names[0] || value !== undefined) checkString(name, value)
    if (value === '') throw new RangeError(`${name} must not be empty`)
  }
  if (options.env !== undefined) checkObject('env', options.env)
}

/**
 * Opens an archive. Normally this makes no storage requests. The exception is an address that looks
 * mistyped, which is checked for existing backups.
 */
export async function openArchive(address: string, options: ArchiveOptions): Promise<Archive> {
  const { keyFile, env = process.env } = options
  const [platform, scratch] = [resolvePlatform(options), resolveScratch(options)]
  const key = keyFile === undefined ? null : await readKey(keyFile, platform.readKeyFile)
  const { store, warnings } = await platform.openLocation(address, { env, scratch })
  return new Archive(store, key, warnings, platform)
}

export function resolveScratch({ scratch = tmpdir() }: ArchiveOptions): string {
  return scratch
}

export function resolvePlatform({ platform = systemPlatform }: ArchiveOptions): Platform {
  return platform
}
