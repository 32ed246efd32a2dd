/**
 * Resolves an archive location. Detects typos that would otherwise put the backup in a directory on
 * the local disk.
 */
import { homedir } from 'node:os'
import { describe } from '../base/error.ts'
import { directoryStore } from '../store/directory.ts'
import { isS3Address, resolveS3, unquote, type Variables } from '../store/s3-settings.ts'
import { s3Store } from '../store/s3.ts'
import type { Store } from '../store/store.ts'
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
 * Opens the store at `address`. If the address looks mistyped but already holds an archive, it is
 * used as is, because release 0.4 accepted such addresses. An invalid address causes a RangeError.
 * The message omits the address, which may contain credentials.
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
  // Never correct typos in an S3 prefix. If the check for an existing archive failed on a later
  // start, the agent would switch to the uncorrected prefix.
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
 * Removes quotes and expands `~`, because environment files and unit files get no shell expansion.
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
    // A storage outage must not prevent an embedded member from starting.
    return `the check for an existing archive failed (${describe(error)})`
  }
}

async function openStore(address: string, options: StoreOptions): Promise<Store> {
  const [, scheme] = SCHEME.exec(address) ?? []
  if (scheme === undefined) return directoryStore(address, options.scratch)
  if (scheme.toLowerCase() === 's3') return await s3Store(resolveS3(address, options.env))
  throw new RangeError(
    `an archive must be a directory or s3://BUCKET/PREFIX, not ${scheme}:. For an S3-compatible store, set AWS_ENDPOINT_URL`,
  )
}
