import type { Int64 } from './int64.ts'

/**
 * The input type for encoding a message. All fields are optional, and omitted fields have their
 * protobuf default values.
 */
export type Init<Message> = {
  readonly [Field in keyof Message]?: InitValue<Message[Field]> | undefined
}

type InitValue<Value> = Value extends Uint8Array | Int64 | string | boolean | null | undefined
  ? Value
  : Value extends readonly (infer Element)[]
    ? readonly InitValue<Element>[]
    : Init<Value>
