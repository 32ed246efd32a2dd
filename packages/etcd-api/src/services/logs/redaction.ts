/**
 * Keeps the application data in the keys of `@coracle/tables` out of the logs. No list of databases is stored,
 * so a database is recognized by its marker keys, in the store or in a request. Strings here are Latin-1.
 */
import { createHmac } from 'node:crypto'
import { TablesLayout } from '@coracle/etcd-protocol'
import type { TxnRequest } from '@coracle/etcd-protocol/wire'
import type { ResolvedOptions } from '../options/options.ts'
import { type KeyFormatter, MAX_TEXT_BYTES, toText } from './subjects.ts'

const SECRET_BYTES = 32
const DIGEST_LENGTH = 16
const MAX_RECENT_DATABASES = 1_024
/** Every marker key contains a dot, so other keys need not be decoded. */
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

  /** An idle database may have no marker in the store, but every transaction begins by reading its catalog. */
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

  /** Ignores earlier requests, so that a reader cannot obscure the records of other clients. */
  forAuditLog(request: object): KeyFormatter {
    const database = findDatabase(request)
    return (key) => this.#format(key, (prefix) => prefix === database)
  }

  #format(key: Uint8Array, isKnown: (prefix: string) => boolean): string {
    if (this.#options.logRedaction === false) return toText(key)
    const text = toLatin1(key)
    // The shortest prefix wins, because a row key may itself look like a database.
    const layout = TablesLayout.listPrefixes(text)
      .map((prefix) => new TablesLayout(prefix))
      .find((each) => isKnown(each.prefix) || each.isMarked(this.#hasPrefix))
    const hidden = layout?.findUserPart(text) ?? ''
    if (hidden === '') return toText(key)
    // An unkeyed hash of an e-mail address could be guessed.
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

/** Only the part of the key that a log could show. */
function toLatin1({ buffer, byteOffset, length }: Uint8Array): string {
  return Buffer.from(buffer, byteOffset, Math.min(length, MAX_TEXT_BYTES)).toString('latin1')
}
