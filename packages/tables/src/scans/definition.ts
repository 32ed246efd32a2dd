/** Public types for bulk operations on tables and indexes. */
import type { Key, Scalar } from '../format/keys.ts'
import type { Entry, TableDefinition } from '../tables/definition.ts'
import type { Check, CheckIndexRange, CheckKeyRange, IndexFields } from '../tables/index-types.ts'

export interface EachOptions {
  /**
   * Restricts the scan to a key prefix, as in `list`. For an index, pass the values of its leading
   * fields. To scan all rows, omit the option: passing undefined throws a TypeError.
   */
  readonly prefix?: Scalar | readonly Scalar[]
  /** The lower bound, inclusive, as for `list`. */
  readonly from?: Key | Scalar | undefined
  /** The upper bound, exclusive. */
  readonly to?: Key | Scalar | undefined
  /**
   * Makes the scan resumable by checkpointing its progress under this name. A later call with the
   * same name resumes from the checkpoint, and must use the same prefix and bounds. Scans with the
   * same name run one at a time across all processes. The name can be reused once the scan
   * completes.
   */
  readonly name?: string | undefined
  /**
   * If true, the scan runs only once: after it completes, later calls with the same `name` do
   * nothing. Use this for migrations. You must set this option to true or false if the scan has a
   * `name` and writes rows or adds jobs.
   */
  readonly once?: boolean | undefined
  /**
   * Cancels the scan and rejects with the abort reason. An in-flight commit may still be applied.
   */
  readonly signal?: AbortSignal | undefined
}

/**
 * Checks at compile time that all options are known and that the prefix and bounds match the table
 * or index.
 */
export type EachSelection<Tables, Name, Options> = Check<
  MaySelect<Tables, Name, Options>,
  'known options, with a prefix and bounds that match the types of the key or index'
>

type MaySelect<Tables, Name, Options> = Options extends unknown
  ? keyof Options extends keyof EachOptions
    ? unknown extends CheckSelection<
        Tables,
        Name,
        Option<Options, 'prefix', []>,
        Option<Options, 'from', Key>,
        Option<Options, 'to', Key>
      >
      ? true
      : false
    : false
  : never

type Option<Options, Name, Default> = OrDefault<
  Exclude<Options[Name & keyof Options], undefined>,
  Default
>

type OrDefault<Value, Default> = [Value] extends [never] ? Default : Value

type CheckSelection<Tables, Name, Prefix, From, To> = [Name] extends [never]
  ? unknown
  : Name extends `${infer Table}.${infer Index}`
    ? Tables[Table & keyof Tables] extends TableDefinition<infer Types>
      ? CheckIndexRange<
          Prefix,
          From,
          To,
          IndexFields<Types['row'], Types['indexes'][Index & keyof Types['indexes']]>
        >
      : unknown
    : Tables[Name & keyof Tables] extends TableDefinition<infer Types>
      ? CheckKeyRange<Prefix, From, To, Types['key']>
      : unknown

export interface CheckIndexOptions {
  /**
   * Whether to repair the index by deleting stale entries and adding missing entries. Default
   * false.
   */
  readonly repair?: boolean | undefined
  /** Cancels the check and rejects with the abort reason. */
  readonly signal?: AbortSignal | undefined
}

/** The result of `checkIndex`. */
export interface IndexReport {
  /**
   * Number of index entries that refer to a deleted or changed row. These entries inflate the
   * index's `count()`.
   */
  readonly stale: number
  /**
   * Number of missing index entries. Index queries do not return the affected rows. A row that
   * cannot be indexed counts as one entry.
   */
  readonly missing: number
  /**
   * The first 100 rows that cannot be indexed, for example because an indexed field holds an object.
   * `repair` skips these rows, so rewrite or delete them. Absent if there are no such rows.
   */
  readonly invalid?: readonly { readonly key: Key; readonly reason: string }[]
}

/** The union of table names and qualified index names (`table.index`). */
export type WalkName<Tables> = {
  [Name in keyof Tables & string]: Tables[Name] extends TableDefinition<infer Types>
    ? Name | `${Name}.${keyof Types['indexes'] & string}`
    : never
}[keyof Tables & string]

/** The entry type of the named table or index. */
export type WalkEntry<Tables, Name> = Name extends `${infer Table}.${string}`
  ? WalkEntry<Tables, Table>
  : Tables[Name & keyof Tables] extends TableDefinition<infer Types>
    ? Entry<Types>
    : never
