/** How a table is declared, and what a transaction can do with it. */
import { checkName, checkOptions, checkType } from '../base/checks.ts'
import type { Key, Scalar } from '../format/keys.ts'
import type { AnyValues, CheckBound, CheckValues, IndexFields, KeyParts } from './index-types.ts'
import { checkSchema, type Schema } from './schema.ts'

/** The fields of a row that an index can be on. Any name, if the type of the row is not known. */
export type IndexableField<Row> = unknown extends Row
  ? string
  : { [Field in keyof Row]-?: NonNullable<Row[Field]> extends Scalar ? Field : never }[keyof Row] &
      string

export interface IndexOptions<Row = unknown> {
  /**
   * The fields by which rows are found and sorted. A row is in the index if each of them is a string, a
   * number or a boolean; one with a missing or null field is not.
   */
  readonly on: readonly IndexableField<Row>[]
  /** Refuses a transaction that leaves two rows with the same values. Default false. */
  readonly unique?: boolean
}

/** Indexes as they are written down. `on` keeps the order of its fields, and still fits where an array does. */
type Declared<Indexes> = {
  -readonly [Name in keyof Indexes]: {
    -readonly [Option in keyof Indexes[Name]]: Writable<Indexes[Name][Option]>
  }
}

type Writable<Value> = { -readonly [At in keyof Value]: Value[At] }

/** The types of a table, as {@link table} infers them. */
export interface TableTypes {
  readonly key: Key
  readonly row: unknown
  /** What `put` takes: the input of the schema. */
  readonly input: unknown
  readonly indexes: object
}

/** What {@link table} returns. */
export interface TableDefinition<Types extends TableTypes = TableTypes> {
  readonly kind: 'table'
  readonly key: Schema<unknown, Types['key']> | undefined
  readonly schema: Schema<Types['input'], Types['row']> | undefined
  readonly indexes: Types['indexes']
  readonly removedFields?: readonly string[]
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
  /** Continues after the last result of an earlier list, in either direction. */
  readonly after?: Cursor | undefined
  /** The maximum number of rows. Default: all. */
  readonly limit?: number | undefined
  /** Lists in descending order. etcd reads the whole range for this, whatever the limit. */
  readonly reverse?: boolean | undefined
}

/**
 * A bound is a whole key, or the first parts of one. Beside an array as the prefix, a string or a number
 * bounds the next part, as it does on an index.
 */
export interface TableListOptions<RowKey extends Key = Key> extends ListOptions<Key, RowKey> {
  /** A string selects the keys that begin with it; an array, the tuples whose first parts equal it. */
  readonly prefix?: string | readonly (string | number)[] | undefined
}

/** A string as the prefix fixes no part of a key. */
type CheckList<Prefix, From, To, Parts, Fixed = Prefix extends Scalar ? [] : Prefix> = CheckValues<
  Fixed,
  Parts
> &
  CheckBound<From, Fixed, Parts> &
  CheckBound<To, Fixed, Parts>

export interface TableReader<Types extends TableTypes = TableTypes> {
  /** The row as it is stored, or undefined. Each call returns a copy of its own. */
  get(key: Types['key']): Promise<Types['row'] | undefined>
  /** Rows in the order of their keys. A prefix or a bound that no tuple can have does not compile. */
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
   * Creates or replaces a row when the transaction commits. Throws a TypeError with the path of what
   * fails the schema or cannot be kept in JSON, and `TOO_LARGE` for a row that no commit can hold.
   */
  put(key: Types['key'], row: Types['input']): void
  /** Deletes the row, if there is one, when the transaction commits. */
  delete(key: Types['key']): void
}

/** Queries reject with `INDEX_NOT_READY` until the index is filled. */
export interface Index<Types extends TableTypes = TableTypes> {
  /** The first row with these values in all fields of the index: for a unique index, the only one. */
  get(values: Scalar | readonly Scalar[]): Promise<Entry<Types> | undefined>
  /**
   * The rows whose first fields equal the values, in the order of the index and then of their keys.
   * `from` and `to` bound the next field.
   */
  list(
    values?: Scalar | readonly Scalar[],
    options?: ListOptions<Scalar, Entry<Types>>,
  ): Promise<Entry<Types>[]>
}

/** An {@link Index} on fields of these types. A value or a bound that no row can have does not compile. */
type IndexOn<Types extends TableTypes, Fields> = {
  /** The first row with these values in all fields of the index: for a unique index, the only one. */
  get<const Given extends AnyValues>(
    values: Given & CheckValues<Given, Fields>,
  ): Promise<Entry<Types> | undefined>
  /**
   * The rows whose first fields equal the values, in the order of the index and then of their keys.
   * `from` and `to` bound the next field.
   */
  list<const Given extends AnyValues | undefined = undefined, Bound extends Scalar = Scalar>(
    // On an optional parameter, the check would keep the compiler from inferring a union.
    this: CheckValues<Given, Fields>,
    values?: Given,
    options?: ListOptions<Bound, Entry<Types>> & CheckBound<Bound, Given, Fields>,
  ): Promise<Entry<Types>[]>
}

/** A table in a query. Each index is a property. */
export type ReadonlyTable<Types extends TableTypes = TableTypes> = TableReader<Types> & {
  readonly [Name in keyof Types['indexes']]: IndexOn<
    Types,
    IndexFields<Types['row'], Types['indexes'][Name]>
  >
}

/** A table in a transaction. Its reads see the transaction's own writes. */
export type Table<Types extends TableTypes = TableTypes> = ReadonlyTable<Types> & TableWriter<Types>

/** What a query can do with a table. */
export type TableInQuery<Types extends TableTypes> = ReadonlyTable<Types>

/** What a transaction can do with a table. */
export type TableInTransaction<Types extends TableTypes> = TableInQuery<Types> & Table<Types>

const RESERVED = ['get', 'list', 'put', 'delete', 'then', 'constructor']

/**
 * Declares a table of JSON rows. `schema` checks each row that is put, and its output is stored; rows
 * are not checked when they are read. `key` checks the keys that are put and must not change them; its
 * default type is string. Both must validate synchronously.
 *
 * A field that the schema drops is kept if the row had it when the transaction read it, so that old code
 * erases nothing that new code has added. To get rid of a field, name it in `removedFields`, as `note` or
 * `lines.note`: every put then leaves it out.
 *
 * @example
 * table({ schema: z.object({ buyer: z.string() }), indexes: { byBuyer: { on: ['buyer'] } } })
 * table<{ count: number }, [string, number]>()
 */
export function table<
  Row = unknown,
  RowKey extends Key = string,
  Input = Row,
  const Indexes extends Readonly<Record<string, IndexOptions<Row>>> = {},
>(
  options: {
    readonly key?: Schema<unknown, RowKey>
    readonly schema?: Schema<Input, Row>
    readonly indexes?: Indexes
    readonly removedFields?: readonly string[]
  } = {},
): TableDefinition<{
  key: NoInfer<RowKey>
  row: NoInfer<Row>
  input: NoInfer<Input>
  indexes: NoInfer<Declared<Indexes>>
}> {
  checkOptions('the options of a table', options, ['key', 'schema', 'indexes', 'removedFields'])
  const { key, schema, indexes = {} as Indexes, removedFields } = options
  checkSchema('key', key)
  checkSchema('schema', schema)
  checkOptions('indexes', indexes)
  for (const [name, index] of Object.entries(indexes)) checkIndex(name, index)
  const copy = structuredClone(indexes) as Declared<Indexes>
  const definition = { kind: 'table', key, schema, indexes: copy } as const
  if (removedFields === undefined) return definition
  if (
    !Array.isArray(removedFields) ||
    removedFields.some((field) => typeof field !== 'string' || field.includes('['))
  )
    throw new TypeError('removedFields must be an array of paths such as note or lines.note')
  return { ...definition, removedFields: [...removedFields] }
}

function checkIndex<Row>(name: string, index: IndexOptions<Row>): void {
  checkName('an index', name)
  if (RESERVED.includes(name)) throw new TypeError(`an index cannot have the name ${name}`)
  checkOptions(`the index ${name}`, index, ['on', 'unique'])
  const { on, unique = false } = index
  checkType(`${name}.unique`, unique, 'boolean')
  if (!Array.isArray(on) || on.length === 0 || on.some((field) => typeof field !== 'string'))
    throw new TypeError(`${name}.on must be an array of one or more names of fields`)
  const nested = (on as readonly string[]).find((field) => field.includes('.'))
  if (nested !== undefined)
    throw new TypeError(
      `${name}.on has ${nested}, but an index can only be on fields of the row itself`,
    )
}
