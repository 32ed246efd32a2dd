/**
 * Compile-time checks for query arguments, based on the types of the indexed fields and primary
 * key.
 *
 * Only values that can never match are rejected, such as a misspelt string literal, or a string for
 * a numeric field. Wider types are accepted, such as `string` for a field of type
 * `'open' | 'closed'`.
 */
import type { Scalar } from '../format/keys.ts'

/** Including the empty tuple makes the compiler infer array literals as tuples. */
export type AnyValues = Scalar | readonly Scalar[] | readonly []

/** The types of an index's fields, where known. */
export type IndexFields<Row, Options> = unknown extends Row
  ? readonly Scalar[]
  : Options extends { readonly on: infer On extends readonly unknown[] }
    ? { readonly [At in keyof On]: IndexedType<Row, On[At]> }
    : readonly Scalar[]

/** The component types of a composite key. */
export type KeyParts<Key> = [Key] extends [readonly unknown[]]
  ? { readonly [At in keyof Key]: Unbranded<Key[At]> }
  : readonly Scalar[]

/**
 * Checks lookup values against the types of an index's leading fields. Evaluates to `unknown` if
 * they are compatible, and causes a compile error otherwise.
 */
export type CheckValues<Given, Fields> = Check<AllMayEqual<Given, Fields>, Fields>

/** Checks that a `from` or `to` value has the type of the first field after the prefix. */
export type CheckBound<Bound, Given, Fields> = Check<
  Bound extends Scalar ? MayEqual<Bound, Primitive<NextField<Given, Fields>>> : true,
  NextField<Given, Fields>
>

/** Checks the `prefix`, `from` and `to` options of `db.each` against an index's field types. */
export type CheckIndexRange<Prefix, From, To, Fields> = CheckValues<Prefix, Fields> &
  CheckBound<From, Prefix, Fields> &
  CheckBound<To, Prefix, Fields>

/**
 * Checks the `prefix`, `from` and `to` options of `db.each` against a table's key type. For
 * composite keys, the prefix must be an array, because the string prefix `'1'` would also match
 * `'10'`.
 */
export type CheckKeyRange<Prefix, From, To, Key> = [Key] extends [readonly unknown[]]
  ? Check<Prefix extends Scalar ? false : true, KeyParts<Key>> &
      CheckIndexRange<Prefix, From, To, KeyParts<Key>>
  : [Key] extends [Scalar]
    ? CheckBound<From, [], [Key]> & CheckBound<To, [], [Key]>
    : unknown

/** Checks that every index path resolves to an indexable type. */
export type CheckPaths<Row, Indexes> = Check<
  [BadPaths<Row, Indexes[keyof Indexes]>] extends [never] ? true : false,
  { readonly valuesAt: BadPaths<Row, Indexes[keyof Indexes]> }
>

type BadPaths<Row, Options> = Options extends { readonly on: readonly (infer Field)[] }
  ? Field extends { readonly path: infer Path }
    ? [IndexedType<Row, Field>] extends [never]
      ? Path
      : never
    : never
  : never

type IndexedType<Row, Field> = Field extends { readonly path: infer Path }
  ? Field extends { readonly lowerCase: true }
    ? Primitive<Extract<PathType<Row, Path, Field>, string>>
    : PathType<Row, Path, Field>
  : FieldType<Row, Field>

type PathType<Value, Path, Field> = unknown extends Value
  ? Scalar
  : Path extends readonly [infer Step, ...infer Rest]
    ? Value extends readonly unknown[] | Scalar
      ? never
      : Step extends keyof Value
        ? PathType<
            Field extends { readonly each: true } ? Item<Value[Step]> : Value[Step],
            Rest,
            Field
          >
        : never
    : Path extends readonly []
      ? Unbranded<Extract<Value, Scalar>>
      : Scalar

/**
 * The element type of a possibly nested array. The depth is limited to avoid infinite recursion on
 * recursive JSON types.
 */
type Item<Value> = Value extends readonly unknown[] ? FlatArray<Value, 3> : Value

/**
 * A compile-time assertion. Evaluates to `unknown` on success, and otherwise to a type that shows
 * `Expected` in the compiler error. The `['type']` lookup is needed because TypeScript defers a
 * plain conditional type in generic code.
 */
export type Check<Verdict, Expected> = (true extends Verdict
  ? { type: unknown }
  : { type: { readonly expected: Expected } })['type']

/** The type of a row's field. If the row type is a union, members without the field are ignored. */
type FieldType<Row, Field> = Row extends unknown
  ? Field extends keyof Row
    ? unknown extends Row[Field]
      ? Scalar
      : Unbranded<Extract<Row[Field], Scalar>>
    : never
  : never

/** Widens branded and template literal types to primitives, but preserves literal types. */
type Unbranded<Value> = Value extends string | number
  ? {} extends Record<Value, 1>
    ? Primitive<Value>
    : Value
  : Value

type AllMayEqual<Given, Fields> = Given extends Scalar
  ? AllMayEqual<[Given], Fields>
  : Given extends readonly [infer First, ...infer Rest]
    ? Fields extends readonly [infer Field, ...infer Others]
      ? true extends ([First] extends [never] ? true : MayEqual<First, Field>)
        ? AllMayEqual<Rest, Others>
        : false
      : Fields extends readonly []
        ? false
        : true
    : true

/**
 * Whether a value of one type can equal a value of the other. The types are also compared as
 * strings, so that an enum member matches its literal value.
 */
type MayEqual<Value, Field> = [Value & Field] extends [never]
  ? [Primitive<Value> & Primitive<Field>] extends [never]
    ? false
    : [`${Value & Scalar}` & `${Field & Scalar}`] extends [never]
      ? false
      : true
  : true

type NextField<Given, Fields> = Fields extends readonly unknown[]
  ? Given extends readonly unknown[]
    ? Fields[Given['length']]
    : Fields[1]
  : never

type Primitive<Value> = Value extends string
  ? string
  : Value extends number
    ? number
    : Value extends boolean
      ? boolean
      : Scalar
