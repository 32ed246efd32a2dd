/** Public types for `importRows`. */
import { brandClass } from '@coracle/etcd-client/internal'
import type { Key } from '../format/keys.ts'

/**
 * UTF-8 JSON Lines input in chunks of any size, such as a Node.js stream, a web stream or an array.
 */
export type ImportSource = AsyncIterable<Uint8Array | string> | Iterable<Uint8Array | string>

interface Converted {
  readonly key: unknown
  readonly value: unknown
}

export interface ImportOptions {
  /**
   * Maps each parsed line to a row, for example `({ id, ...value }) => ({ key: id, value })`.
   * Called once per line. By default, lines must use the `exportRows` format,
   * `{ "key": …, "value": … }`.
   */
  convert?(this: void, line: Record<string, unknown>): Converted | PromiseLike<Converted>
  /**
   * Whether to overwrite existing rows. If false, an existing row with a different value causes an
   * error. Default false.
   */
  readonly replace?: boolean | undefined
  /** The line number to start from, for resuming after an {@link ImportError}. Default 1. */
  readonly fromLine?: number | undefined
  /** Cancels the import and rejects with the abort reason. Rows already imported are kept. */
  readonly signal?: AbortSignal | undefined
}

/** A parsed row waiting to be written. */
export interface Line {
  readonly number: number
  readonly key: Key
  readonly value: unknown
}

/** Thrown when an import fails. `cause` holds the underlying error. */
export class ImportError extends Error {
  static {
    brandClass(this, 'ImportError')
  }

  override readonly name = 'ImportError'
  /** The 1-based line number to resume from. All earlier lines were imported. */
  readonly line: number
  /** Number of rows imported by this call. */
  readonly imported: number

  constructor(message: string, facts: { line: number; imported: number; cause: unknown }) {
    super(message, { cause: facts.cause })
    this.line = facts.line
    this.imported = facts.imported
  }
}
