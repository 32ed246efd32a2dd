/**
 * The types of the values and bounds of an index.
 *
 * They refuse only what no row can have: `'opne'` for a field that is `'open' | 'closed'`, or a string for a
 * number. A wider type, such as the `string` of a URL's parameter, may well match a row, and compiles.
 */
import type { Scalar } from '../format/keys.ts'

/** The types of the fields that an index is on, as far as they are known. */
export type IndexFields<Row, Options> = unknown extends Row
  ? readonly Scalar[]
  : Options extends { readonly on: infer On extends readonly unknown[] }
    ? { readonly [At in keyof On]: FieldType<Row, On[At]> }
    : readonly Scalar[]

/** The empty tuple makes the compiler take an array for a tuple. */
export type AnyValues = Scalar | readonly Scalar[] | readonly []

/** The first fields, or the very first by itself. */
export type Values<Fields extends readonly unknown[]> = Fields[0] | Beginnings<Fields>

/** The values, if they may equal the first fields. Otherwise what they should have been. */
export type Possible<Given, Fields extends readonly unknown[]> =
  true extends AllMayEqual<Given, Fields> ? Given : Values<Fields>

/** `never` unless a bound may be of this kind. It need not be a value that the field can have. */
export type IfMayBe<Bound, Next> = [Next] extends [never]
  ? unknown
  : [Bound & Next] extends [never]
    ? never
    : unknown

/** Whether the field after the values is a string, a number or a boolean. */
export type NextKind<Given, Fields extends readonly unknown[]> = Kind<
  Given extends readonly unknown[] ? Fields[Given['length']] : Fields[1]
>

/** A row may be a union, whose members need not all have the field. */
type FieldType<Row, Field> = Row extends unknown
  ? Field extends keyof Row
    ? unknown extends Row[Field]
      ? Scalar
      : Unbranded<Extract<Row[Field], Scalar>>
    : never
  : never

/** Only a literal narrows what may be looked for. A brand or a pattern does not. */
type Unbranded<Value> = Value extends string | number
  ? {} extends Record<Value, 1>
    ? Kind<Value>
    : Value
  : Value

type Beginnings<Fields extends readonly unknown[]> = Fields extends readonly [
  ...infer First,
  unknown,
]
  ? Readonly<Fields> | Beginnings<First>
  : readonly []

type AllMayEqual<Given, Fields extends readonly unknown[]> = Given extends readonly [
  infer First,
  ...infer Rest,
]
  ? Fields extends readonly [infer Field, ...infer Others]
    ? true extends MayEqual<First, Field>
      ? AllMayEqual<Rest, Others>
      : false
    : false
  : Given extends readonly unknown[]
    ? true
    : MayEqual<Given, Fields[0]>

/** By their texts too, since a member of an enum is no literal to the compiler. */
type MayEqual<Value, Field> = [Value & Field] extends [never]
  ? [Kind<Value> & Kind<Field>] extends [never]
    ? false
    : [`${Value & Scalar}` & `${Field & Scalar}`] extends [never]
      ? false
      : true
  : true

type Kind<Value> = Value extends string
  ? string
  : Value extends number
    ? number
    : Value extends boolean
      ? boolean
      : never
