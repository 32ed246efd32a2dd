/** The responses about databases of `@coracle/tables`. What a user has stored travels as text, and is never parsed here. */

export interface Contents {
  readonly tables: readonly Table[]
  readonly queues: readonly Queue[]
  readonly isComplete: boolean
  /** Why nothing in the database can be changed; null if it can. */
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
  /** Null once it is ready. */
  readonly filledRows: number | null
}

export interface Rows {
  readonly rows: readonly Row[]
  /** Of all pages. */
  readonly count: number
  readonly isByBeginning: boolean
  /** The `after` of the next page. */
  readonly next: string | null
}

export interface Row {
  /** Its key in the store. */
  readonly stored: string
  /** As JSON; null if the stored key is not that of a row. */
  readonly key: string | null
  readonly cells: readonly Cell[]
  readonly flaw: 'damaged' | 'expired' | 'stale' | null
}

/** The beginning of a field's JSON. A value that is no object has one cell, without a name. */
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
  /** For how long the oldest waiting job has been due; negative if it is not due yet. */
  readonly oldest: { readonly ageMs: number; readonly isExact: boolean } | null
}

export interface Job {
  readonly stored: string
  /** Null if the value is no job. Its beginning is then the payload. */
  readonly id: string | null
  readonly payload: readonly Cell[]
  readonly attempts: number
  /** As JSON. */
  readonly key?: string | undefined
  readonly group?: string | undefined
  readonly due?: { readonly at: number; readonly ageMs: number } | undefined
  readonly failure?:
    | { readonly error: string; readonly cause: string; readonly ageMs: number | null }
    | undefined
}
