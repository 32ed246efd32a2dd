/**
 * Parses an archive's path or URL and checks it for typos. Without the check, a mistyped URL such
 * as `s3//bucket` would be treated as a local directory.
 */
import { homedir } from 'node:os'
import { describe } from '../base/error.ts'
import { directoryStore } from '../store/directory.ts'
import { isS3Address, resolveS3, unquote } from '../store/s3-settings.ts'
import { s3Store } from '../store/s3.ts'
import type { Store, Variables } from '../store/store.ts'
import { parseName } from './names.ts'

interface StoreOptions {
  readonly env: Variables
  readonly scratch: string
}

interface Location {
  readonly store: Store
  readonly warnings: readonly string[]
}

const SCHEME = /^\s*([a-z][a-z\d+]+):/i
const LOOKUP_TIMEOUT_MS = 5_000

const MISTAKES: readonly (readonly [pattern: RegExp, description: string])[] = [
  [/^\s|\s$/, 'begins or ends with whitespace, such as the CR of a Windows line ending'],
  [/[\p{Cc}\u200B\uFFFD]/u, 'contains a control character or an invisible character'],
  [/^["'`‘“]|["'`’”]$/, 'contains literal quotes'],
  [/^(?:~|\$[\w{(]|%\w+%)/, 'begins with an unexpanded ~ or variable'],
  [/^s3(?:[^:\w/]?\/\/|\\\\)/i, 'looks like a mistyped S3 URL'],
  [
    /^(?![a-z][a-z\d+]+:)[^/\\]{2,}:(?:[/~]|$)|^[^/\\:]+@[^/\\]+:/i,
    'looks like a path on a remote host',
  ],
]

/**
 * Opens the directory or bucket at `address`.
 *
 * Release 0.4 did not check addresses for typos. For compatibility, a mistyped address is still
 * accepted if an archive already exists there.
 *
 * Rejects with a RangeError if the address is invalid. The message omits the address, which may
 * contain credentials.
 */
export async function openLocation(address: string, options: StoreOptions): Promise<Location> {
  const mistake = findMistake(address)
  if (mistake === undefined) return { store: await openStore(address, options), warnings: [] }
  if (isS3Address(address) || !SCHEME.test(address)) {
    const store = await openStore(address, options)
    const reason = await findReasonToKeep(store)
    if (reason !== null) {
      const warning = `the archive location ${mistake}. It is used literally, as ${JSON.stringify(store.address)}, because ${reason}. Move any files to the intended location, and correct the setting`
      return { store, warnings: [warning] }
    }
    store[Symbol.dispose]()
  }
  // Do not auto-correct an S3 prefix. The code above uses the uncorrected prefix whenever S3 is
  // unreachable at startup, so backups could end up split between two prefixes.
  const corrected = isS3Address(address) ? address : correct(address)
  const remaining = corrected === '' ? 'is empty' : findMistake(corrected)
  if (remaining === undefined) return { store: await openStore(corrected, options), warnings: [] }
  throw new RangeError(
    `the archive location ${remaining}: use the path of a mounted directory or s3://BUCKET/PREFIX`,
  )
}

function findMistake(address: string): string | undefined {
  return MISTAKES.find(([pattern]) => pattern.test(address))?.[1]
}

/**
 * Removes quotes and expands `~`. Values from `.env` files and systemd units are not processed by a
 * shell.
 */
function correct(address: string): string {
  return unquote(address).replace(/^~(?=$|[/\\])/, () => homedir())
}

async function findReasonToKeep(store: Store): Promise<string | null> {
  try {
    const signal = AbortSignal.timeout(LOOKUP_TIMEOUT_MS)
    for await (const { name } of store.list({ unordered: true }, signal))
      if (parseName(name) !== null) return 'an archive already exists there'
    return null
  } catch (error) {
    // Accept the address instead of throwing, so that the application can start during a storage
    // outage.
    return `the check for an existing archive failed (${describe(error)})`
  }
}

async function openStore(address: string, options: StoreOptions): Promise<Store> {
  const [, scheme] = SCHEME.exec(address) ?? []
  if (scheme === undefined) return directoryStore(address, options.scratch)
  if (scheme.toLowerCase() === 's3')
    return await s3Store({ ...resolveS3(address, options.env), scratch: options.scratch })
  throw new RangeError(
    `an archive must be a directory or s3://BUCKET/PREFIX, not ${scheme}:. For an S3-compatible store, set AWS_ENDPOINT_URL`,
  )
}
