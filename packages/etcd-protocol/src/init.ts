import type { Int64 } from './int64.ts'
import type { Methods } from './generated/wire.ts'

/** A message to encode. Missing fields have their zero value and are not encoded. */
export type Init<Message> = {
  readonly [Field in keyof Message]?: InitValue<Message[Field]> | undefined
}

type InitValue<Value> = Value extends Uint8Array | Int64 | string | boolean | null | undefined
  ? Value
  : Value extends readonly (infer Element)[]
    ? readonly InitValue<Element>[]
    : Init<Value>

/** The request type of a method. */
export type RequestOf<Path extends keyof Methods> = Methods[Path]['request']

/** The response type of a method. */
export type ResponseOf<Path extends keyof Methods> = Init<Methods[Path]['response']>
