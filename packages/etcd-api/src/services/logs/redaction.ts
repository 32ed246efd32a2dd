/**
 * Redacts `@coracle/tables` keys in logs, because row and index keys contain application data.
 *
 * A tables database can use any key prefix, and the server has no list of them. A prefix is
 * recognized as a database if the library's metadata keys appear under it, either in the store or
 * in a request. Keys are handled as Latin-1 strings in this file.
 */
import { createHmac } from 'node:crypto'
import { TablesLayout } from '@coracle/etcd-protocol/internal'
import type { TxnRequest } from '@coracle/etcd-protocol/wire'
import type { ResolvedOptions } from '../options/options.ts'
import { type KeyFormatter, MAX_TEXT_BYTES, toText } from './subjects.ts'

const SECRET_BYTES = 32
const DIGEST_LENGTH = 16
const MAX_RECENT_DATABASES = 1_024
/**
 * Every `@coracle/tables` metadata key contains a dot, which gives a quick way to rule out other
 * keys.
 */
const DOT = 0x2e

export class Redaction {
  readonly #options: ResolvedOptions
  readonly #hasPrefix: (prefix: string) => boolean
  readonly #recent = new Set<string>()
  #secret: string | Uint8Array | undefined

  constructor(options: ResolvedOptions) {
    this.#options = options
    this.#hasPrefix = options.stateMachine.cooperative(options.environment).hasPrefix
    this.#secret = options.logRedactionSecret
  }

  /**
   * Remembers the prefix of any tables database that the request uses. Checking the store is not
   * enough, because an idle database may have no metadata keys. However, every tables transaction
   * starts by reading its catalog key, which reveals the prefix.
   */
  noteRequest(request: object): void {
    const database = findDatabase(request)
    if (database === undefined) return
    this.#recent.delete(database)
    this.#recent.add(database)
    if (this.#recent.size > MAX_RECENT_DATABASES)
      this.#recent.delete(this.#recent.values().next().value as string)
  }

  readonly forSlowLog: KeyFormatter = (key) =>
    this.#format(key, (prefix) => this.#recent.has(prefix))

  /**
   * Returns a function that redacts keys for the audit log. It does not use prefixes remembered
   * from earlier requests. Otherwise, a client could send a fake catalog read to hide other
   * clients' keys in the audit log.
   */
  forAuditLog(request: object): KeyFormatter {
    const database = findDatabase(request)
    return (key) => this.#format(key, (prefix) => prefix === database)
  }

  #format(key: Uint8Array, isKnown: (prefix: string) => boolean): string {
    if (this.#options.logRedaction === false) return toText(key)
    const text = toLatin1(key)
    // Use the shortest matching prefix, because data inside a row key may also look like a database
    // prefix.
    const layout = TablesLayout.listPrefixes(text)
      .map((prefix) => new TablesLayout(prefix))
      .find((each) => isKnown(each.prefix) || each.isMarked(this.#hasPrefix))
    const hidden = layout?.findUserPart(text) ?? ''
    if (hidden === '') return toText(key)
    // Use a keyed hash, because a plain hash of a value such as an email address is open to
    // dictionary attacks.
    this.#secret ??= this.#options.auth.environment.randomBytes(SECRET_BYTES)
    const digest = createHmac('sha256', this.#secret).update(key).digest('hex')
    return `${toText(key.subarray(0, text.length - hidden.length))}\\#${digest.slice(0, DIGEST_LENGTH)}`
  }
}

function findDatabase({ compare = [], success = [] }: Partial<TxnRequest>): string | undefined {
  for (const operations of [compare, success])
    for (const each of operations) {
      const key = 'key' in each ? each.key : each.request_range?.key
      if (!key?.includes(DOT)) continue
      const text = toLatin1(key)
      const database = TablesLayout.parseSessionKey(text) ?? TablesLayout.parseCatalogKey(text)
      if (database !== undefined) return database
    }
  return undefined
}

/** Decodes a key as Latin-1, truncated to the maximum length that is logged. */
function toLatin1({ buffer, byteOffset, length }: Uint8Array): string {
  return Buffer.from(buffer, byteOffset, Math.min(length, MAX_TEXT_BYTES)).toString('latin1')
}
