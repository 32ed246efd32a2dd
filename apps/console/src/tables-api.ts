/** Response types for `@coracle/tables` databases. User data is passed as unparsed strings. */

export interface Contents {
  readonly tables: readonly Table[]
  readonly queues: readonly Queue[]
  readonly isComplete: boolean
  /** The reason the database is read-only, or null if it is writable. */
  readonly obstacle: string | null
}

export interface Table {
  readonly name: string
  readonly rows: number
  readonly keyParts: number
  readonly indexes: readonly Index[]
  readonly obstacle: string | null
}

export interface Index {
  readonly name: string
  readonly fields: readonly { name: string; isEach: boolean; isLowerCase: boolean }[]
  readonly isUnique: boolean
  readonly isExpiry: boolean
  readonly entries: number
  /** Number of rows backfilled so far, or null once the index is ready. */
  readonly filledRows: number | null
}

export interface Rows {
  readonly rows: readonly Row[]
  /** Total row count across all pages. */
  readonly count: number
  readonly isByBeginning: boolean
  /** Cursor to pass as `after` for the next page. */
  readonly next: string | null
}

export interface Row {
  /** The raw key in the key-value store. */
  readonly stored: string
  /** The JSON-encoded primary key, or null if the raw key is malformed. */
  readonly key: string | null
  readonly cells: readonly Cell[]
  readonly flaw: 'damaged' | 'expired' | 'stale' | null
}

/** A field name and a truncated JSON preview. Non-object values have a single unnamed cell. */
export type Cell = readonly [field: string | null, json: string]

export interface Queue {
  readonly name: string
  readonly waiting: number
  readonly running: number
  readonly dead: number
}

export interface Jobs {
  readonly jobs: readonly Job[]
  readonly next: string | null
  readonly revision: number
  /** Time since the oldest waiting job became due. Negative if it is not due yet. */
  readonly oldest: { readonly ageMs: number; readonly isExact: boolean } | null
}

export interface Job {
  readonly stored: string
  /** Null if the job is malformed, in which case `payload` previews the raw value. */
  readonly id: string | null
  readonly payload: readonly Cell[]
  readonly attempts: number
  /** The JSON-encoded job key. */
  readonly key?: string | undefined
  readonly group?: string | undefined
  readonly due?: { readonly at: number; readonly ageMs: number } | undefined
  readonly failure?:
    | { readonly error: string; readonly cause: string; readonly ageMs: number | null }
    | undefined
}
