/** Table definitions and the public table API. */
import { checkObject, checkType } from '@coracle/etcd-client/internal'
import { checkOptions } from '../base/checks.ts'
import type { Key, Scalar } from '../format/keys.ts'
import { checkIndex, type IndexDeclaration } from './index-options.ts'
import type {
  AnyValues,
  CheckBound,
  CheckPaths,
  CheckValues,
  IndexFields,
  KeyParts,
} from './index-types.ts'
import { checkSchema, type Schema } from './schema.ts'

/** The names of a row's indexable fields, or `string` if the row type is unknown. */
export type IndexableField<Row> = unknown extends Row
  ? string
  : { [Field in keyof Row]-?: NonNullable<Row[Field]> extends Scalar ? Field : never }[keyof Row] &
      string

/** The names of the row fields that can hold a timestamp. */
type TimeField<Row> = unknown extends Row
  ? string
  : {
      [Field in keyof Row]-?: NonNullable<Row[Field]> extends number | string ? Field : never
    }[keyof Row] &
      string

/**
 * Removes the `readonly` modifiers from index declarations, so that the `on` tuple is assignable to
 * a mutable array type.
 */
type Declared<Indexes> = {
  -readonly [Name in keyof Indexes]: {
    -readonly [Option in keyof Indexes[Name]]: Writable<Indexes[Name][Option]>
  }
}

type Writable<Value> = { -readonly [At in keyof Value]: Value[At] }

/** A table's key, row and index types, as inferred by {@link table}. */
export interface TableTypes {
  readonly key: Key
  readonly row: unknown
  /** The schema's input type, which `put` accepts. */
  readonly input: unknown
  readonly indexes: object
}

/** A table definition, created by {@link table}. */
export interface TableDefinition<Types extends TableTypes = TableTypes> {
  readonly kind: 'table'
  readonly key: Schema<unknown, Types['key']> | undefined
  readonly schema: Schema<Types['input'], Types['row']> | undefined
  readonly indexes: Types['indexes']
  readonly removedFields?: readonly string[]
  readonly expiresAt?: string
}

/** A row with its key. */
export interface Entry<Types extends TableTypes = TableTypes> {
  readonly key: Types['key']
  readonly value: Types['row']
}

export interface ListOptions<Bound, Cursor> {
  /** The lower bound, inclusive. */
  readonly from?: Bound | undefined
  /** The upper bound, exclusive. */
  readonly to?: Bound | undefined
  /**
   * Returns only the rows that follow this result from a previous `list` call. Also works with
   * `reverse`.
   */
  readonly after?: Cursor | undefined
  /** The maximum number of rows. Default: all. */
  readonly limit?: number | undefined
  /** Lists in descending order. On etcd, this reads the entire range regardless of `limit`. */
  readonly reverse?: boolean | undefined
}

/**
 * Options for listing a table. `from` and `to` accept a full key or its leading components. They
 * can also be relative to an array prefix: `{ prefix: ['a'], from: 5 }` starts at the key
 * `['a', 5]`.
 */
export interface TableListOptions<RowKey extends Key = Key> extends ListOptions<Key, RowKey> {
  /**
   * Filters by key prefix. A string matches the start of the key, and an array matches the leading
   * components of a composite key.
   */
  readonly prefix?: string | readonly (string | number)[] | undefined
}

export type Bounds<Bound> = Pick<ListOptions<Bound, never>, 'from' | 'to'>

export type TableBounds = Pick<TableListOptions, 'prefix' | 'from' | 'to'>

export interface PageOptions<Bound> extends Pick<
  ListOptions<Bound, never>,
  'from' | 'to' | 'reverse'
> {
  /**
   * The pagination cursor: the `next` value from the previous page. Pass undefined or null for the
   * first page. It is safe to accept cursors from untrusted clients: a cursor for another table,
   * index or prefix is rejected with a TypeError.
   */
  readonly cursor?: string | null | undefined
  /** The page size, at least 1. Default 100. */
  readonly limit?: number | undefined
}

export type TablePageOptions = TableBounds & PageOptions<Key>

export interface Page<Types extends TableTypes = TableTypes> {
  readonly rows: Entry<Types>[]
  /**
   * Cursor for the next page, or undefined on the last page. It contains only letters, digits, `-`
   * and `_`. It is not encrypted, so it reveals the last row's key and indexed values.
   */
  readonly next: string | undefined
}

/**
 * Checks at compile time that `prefix`, `from` and `to` match the table's key type. If the prefix
 * is a string, `from` and `to` are checked against the first key component.
 */
type CheckList<Prefix, From, To, Parts, Fixed = Prefix extends Scalar ? [] : Prefix> = CheckValues<
  Fixed,
  Parts
> &
  CheckBound<From, Fixed, Parts> &
  CheckBound<To, Fixed, Parts>

/** The `prefix`, `from` and `to` options, typed according to the table's key. */
type Within<Types extends TableTypes, Prefix, From, To> = {
  readonly prefix?: Prefix | undefined
  readonly from?: From | undefined
  readonly to?: To | undefined
} & NoInfer<CheckList<Prefix, From, To, KeyParts<Types['key']>>>

export interface TableReader<Types extends TableTypes = TableTypes> {
  /** Returns a fresh copy of the stored row, or undefined if it does not exist. */
  get(key: Types['key']): Promise<Types['row'] | undefined>
  /** Lists rows in key order. For composite keys, the prefix and bounds are type-checked. */
  list<Prefix extends AnyValues = string | readonly (string | number)[], From = Key, To = Key>(
    options?: TableListOptions<Types['key']> & {
      readonly prefix?: Prefix | undefined
      readonly from?: From | undefined
      readonly to?: To | undefined
    } & NoInfer<CheckList<Prefix, From, To, KeyParts<Types['key']>>>,
  ): Promise<Entry<Types>[]>
}

export interface TableWriter<Types extends TableTypes = TableTypes> {
  /**
   * Inserts or replaces a row when the transaction commits. Throws a TypeError that names the
   * invalid field if the row fails validation or is not JSON-serialisable. Throws `TOO_LARGE` if
   * the row exceeds the request size limit.
   */
  put(key: Types['key'], row: Types['input']): void
  /** Deletes a row when the transaction commits. Does nothing if the row does not exist. */
  delete(key: Types['key']): void
}

/** A secondary index. Queries reject with `INDEX_NOT_READY` until the backfill completes. */
export interface Index<Types extends TableTypes = TableTypes> {
  /**
   * Returns the first row that matches all indexed fields. A unique index has at most one match.
   */
  get(values: Scalar | readonly Scalar[]): Promise<Entry<Types> | undefined>
  /**
   * Lists the rows whose leading indexed fields equal `values`. Rows are sorted by the indexed
   * fields and then by primary key. `from` and `to` filter on the next indexed field after those
   * given in `values`.
   */
  list(
    values?: Scalar | readonly Scalar[],
    options?: ListOptions<Scalar, Entry<Types>>,
  ): Promise<Entry<Types>[]>
}

/** An {@link Index} whose lookup values and bounds are checked against the field types. */
type IndexOn<Types extends TableTypes, Fields> = {
  /**
   * Returns the first row that matches all indexed fields. A unique index has at most one match.
   */
  get<const Given extends AnyValues>(
    values: Given & CheckValues<Given, Fields>,
  ): Promise<Entry<Types> | undefined>
  /**
   * Lists the rows whose leading indexed fields equal `values`. Rows are sorted by the indexed
   * fields and then by primary key. `from` and `to` filter on the next indexed field after those
   * given in `values`.
   */
  list<const Given extends AnyValues | undefined = undefined, Bound extends Scalar = Scalar>(
    // The type check for `values` is attached to the `this` parameter. Attaching it to `values`,
    // which is optional, would break type inference for unions.
    this: CheckValues<Given, Fields>,
    values?: Given,
    options?: ListOptions<Bound, Entry<Types>> & CheckBound<Bound, Given, Fields>,
  ): Promise<Entry<Types>[]>
  /** Counts the rows that `list` would return. Fetches only expired rows that await deletion. */
  count<const Given extends AnyValues | undefined = undefined, Bound extends Scalar = Scalar>(
    this: CheckValues<Given, Fields>,
    values?: Given,
    options?: Bounds<Bound> & CheckBound<Bound, Given, Fields>,
  ): Promise<number>
  /**
   * Paginated version of `list`, with a URL-safe cursor. Pass `[]` as `values` to scan the entire
   * index.
   */
  page<const Given extends AnyValues | undefined = undefined, Bound extends Scalar = Scalar>(
    this: CheckValues<Given, Fields>,
    values?: Given,
    options?: PageOptions<Bound> & CheckBound<Bound, Given, Fields>,
  ): Promise<Page<Types>>
}

interface TableQueries<Types extends TableTypes> {
  /** Counts the rows that `list` would return. Fetches only expired rows that await deletion. */
  count<Prefix extends AnyValues = string | readonly (string | number)[], From = Key, To = Key>(
    options?: TableBounds & Within<Types, Prefix, From, To>,
  ): Promise<number>
  /** Paginated version of `list`, with a URL-safe cursor. */
  page<Prefix extends AnyValues = string | readonly (string | number)[], From = Key, To = Key>(
    options?: TablePageOptions & Within<Types, Prefix, From, To>,
  ): Promise<Page<Types>>
}

/**
 * Table operations available in a query. Indexes are exposed as properties. An index named `count` or
 * `page` hides the method of the same name.
 */
export type TableInQuery<Types extends TableTypes> = TableReader<Types> &
  Omit<TableQueries<Types>, keyof Types['indexes']> & {
    readonly [Name in keyof Types['indexes']]: IndexOn<
      Types,
      IndexFields<Types['row'], Types['indexes'][Name]>
    >
  }

/** Table operations available in a transaction. Reads see the transaction's own writes. */
export type TableInTransaction<Types extends TableTypes> = TableInQuery<Types> & TableWriter<Types>

/**
 * Defines a table of JSON rows. `schema` validates rows on write, and its output is stored. Reads
 * are not validated. `key` validates primary keys on write and must not transform them. The default
 * key type is string. Both schemas must be synchronous.
 *
 * Unknown fields are preserved if the transaction read them from the stored row, so that old code
 * does not erase fields added by new code. To remove a field on every put, list its path in
 * `removedFields`, such as `note` or `lines.note`.
 *
 * `expiresAt` names a field that holds the row's expiry time, as milliseconds since the Unix epoch
 * or a string such as `2030-01-31T12:00:00Z`. Expired rows are hidden according to the reader's
 * clock, and deleted soon afterwards. Rows with a missing or null value never expire. `put` throws a
 * TypeError for a time before July 1979, such as 0, a duration or seconds, or after the year 9999.
 *
 * @example
 * table({ schema: z.object({ buyer: z.string() }), indexes: { byBuyer: { on: ['buyer'] } } })
 * table<{ count: number }, [string, number]>()
 */
export function table<
  Row = unknown,
  RowKey extends Key = string,
  Input = Row,
  const Indexes extends Readonly<Record<string, IndexDeclaration<IndexableField<Row>>>> = {},
>(
  options: {
    readonly key?: Schema<unknown, RowKey>
    readonly schema?: Schema<Input, Row>
    readonly indexes?: Indexes & NoInfer<CheckPaths<Row, Indexes>>
    readonly removedFields?: readonly string[]
    readonly expiresAt?: NoInfer<TimeField<Row>>
  } = {},
): TableDefinition<{
  key: NoInfer<RowKey>
  row: NoInfer<Row>
  input: NoInfer<Input>
  indexes: NoInfer<Declared<Indexes>>
}> {
  checkOptions('the options of a table', options, [
    'key',
    'schema',
    'indexes',
    'removedFields',
    'expiresAt',
  ])
  const { key, schema, indexes = {} as Indexes, removedFields, expiresAt } = options
  checkSchema('key', key)
  checkSchema('schema', schema)
  checkObject('indexes', indexes)
  for (const [name, index] of Object.entries(indexes)) checkIndex(name, index)
  if (expiresAt !== undefined) checkType('expiresAt', expiresAt, 'string')
  const copy = structuredClone(indexes) as Declared<Indexes>
  const expiry = expiresAt === undefined ? {} : { expiresAt }
  const definition = { kind: 'table', key, schema, indexes: copy, ...expiry } as const
  if (removedFields === undefined) return definition
  if (
    !Array.isArray(removedFields) ||
    removedFields.some((field) => typeof field !== 'string' || field.includes('['))
  )
    throw new TypeError('removedFields must be an array of paths such as note or lines.note')
  return { ...definition, removedFields: [...removedFields] }
}
