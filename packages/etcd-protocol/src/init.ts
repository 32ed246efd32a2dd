import type { Int64 } from './int64.ts'

/** A message to encode. Omitted fields take their protobuf default values and are not encoded. */
export type Init<Message> = {
  readonly [Field in keyof Message]?: InitValue<Message[Field]> | undefined
}

type InitValue<Value> = Value extends Uint8Array | Int64 | string | boolean | null | undefined
  ? Value
  : Value extends readonly (infer Element)[]
    ? readonly InitValue<Element>[]
    : Init<Value>
