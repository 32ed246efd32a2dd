/**
 * Redacts `@coracle/tables` keys in logs, because they contain application data. There is no
 * registry of databases, so a database prefix is detected by its metadata keys, either in the store
 * or in a request. All strings in this file are Latin-1.
 */
import { createHmac } from 'node:crypto'
import { TablesLayout } from '@coracle/etcd-protocol'
import type { TxnRequest } from '@coracle/etcd-protocol/wire'
import type { ResolvedOptions } from '../options/options.ts'
import { type KeyFormatter, MAX_TEXT_BYTES, toText } from './subjects.ts'

const SECRET_BYTES = 32
const DIGEST_LENGTH = 16
const MAX_RECENT_DATABASES = 1_024
/**
 * The metadata keys that identify a database all contain a dot, so keys without a dot can be
 * skipped.
 */
const DOT = 0x2e

export class Redaction {
  readonly #options: ResolvedOptions
  readonly #hasPrefix: (prefix: string) => boolean
  readonly #recent = new Set<string>()
  #secret: string | Uint8Array | undefined

  constructor(options: ResolvedOptions) {
    this.#options = options
    this.#hasPrefix =
      options.stateMachine.cooperative(options.environment).hasPrefix ?? (() => false)
    this.#secret = options.logRedactionSecret
  }

  /**
   * Detects database prefixes in a request. An idle database may have no metadata keys in the
   * store, but each of its transactions starts by requesting the catalog key.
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
   * Returns the key formatter for an audit record. It ignores prefixes detected in earlier
   * requests. Otherwise, a crafted read could cause other clients' keys to be redacted.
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

/** Decodes the key as Latin-1, up to the length that can appear in a log. */
function toLatin1({ buffer, byteOffset, length }: Uint8Array): string {
  return Buffer.from(buffer, byteOffset, Math.min(length, MAX_TEXT_BYTES)).toString('latin1')
}
