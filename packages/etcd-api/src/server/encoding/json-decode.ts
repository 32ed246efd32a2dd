/**
 * Decodes JSON into protobuf messages, following the proto3 JSON mapping. The resulting objects are
 * the same as those from the binary codec.
 *
 * - Field names may be snake_case (`range_end`) or camelCase (`rangeEnd`).
 * - 64-bit integers may be numbers or strings, and enums may be names or numbers.
 * - Bytes are standard or URL-safe base64, with optional padding.
 * - Null values and unknown fields are ignored.
 */
import { type FieldSchema, fromBigInt, type Int64 } from '@coracle/etcd-protocol'
import { emptyMessage, enumOf, type EnumSchema, fieldsOf } from '@coracle/etcd-protocol/internal'
import { JsonError } from './json-splitter.ts'
import { toDigits, isString } from './json-text.ts'

/** Throws a {@link JsonError} for JSON that does not match the schema. */
export type JsonDecoder<Message> = (json: unknown) => Message

/** Maximum message nesting depth, the same as in the protobuf codec. */
const MAX_DEPTH = 100

/** Creates a JSON decoder for a message type, given its fully qualified name. */
export function jsonDecoder<Message extends object>(name: string): JsonDecoder<Message> {
  const plan = planFields(name)
  return (json) => decodeMessage(plan, json, 0) as Message
}

/** Decodes a non-null JSON value. `depth` is the nesting depth of the message that contains it. */
type DecodeValue = (json: unknown, depth: number) => unknown

interface FieldPlan {
  readonly name: string
  readonly isRepeated: boolean
  /** The name of the containing oneof, if any. */
  readonly oneof: string | null
  readonly decode: DecodeValue
}

interface Plan {
  /** The full name of the message. */
  readonly type: string
  /** Keyed by both the proto name and the camelCase name. */
  readonly fields: ReadonlyMap<string, FieldPlan>
}

/** Cache keyed by fully qualified message name. */
const plans = new Map<string, Plan>()

/**
 * Returns the field decoders for a message type. They are built lazily, because message types can
 * be recursive.
 */
function planFields(type: string): Plan {
  const known = plans.get(type)
  if (known !== undefined) return known
  const fields = new Map<string, FieldPlan>()
  for (const field of fieldsOf(type)) {
    const plan = {
      name: field.name,
      isRepeated: field.repeated === true,
      oneof: field.oneof ?? null,
      decode: chooseDecoder(field),
    }
    fields.set(field.name, plan)
    fields.set(lowerCamel(field.name), plan)
  }
  const plan = { type, fields }
  plans.set(type, plan)
  return plan
}

function lowerCamel(name: string): string {
  return name.replaceAll(/_([a-z])/g, (_, letter: string) => letter.toUpperCase())
}

function decodeMessage({ type, fields }: Plan, json: unknown, depth: number): object {
  if (typeof json !== 'object' || json === null || Array.isArray(json))
    throw new JsonError(`${shortName(type)} must be an object, not ${describe(json)}`)
  if (depth >= MAX_DEPTH) throw new JsonError(`messages are nested more than ${MAX_DEPTH} deep`)
  const message = emptyMessage(type) as Record<string, unknown>
  const oneofs = new Set<string>()
  for (const [key, value] of Object.entries(json)) {
    const field = fields.get(key)
    if (field === undefined || value === null) continue
    if (field.oneof !== null && oneofs.size === oneofs.add(field.oneof).size)
      throw new JsonError(`${shortName(type)}.${field.oneof} is set twice`)
    message[field.name] = decodeField(field, value as unknown, depth)
  }
  return message
}

/** An error that already names its field. */
class FieldError extends JsonError {}

function decodeField({ name, isRepeated, decode }: FieldPlan, json: unknown, depth: number) {
  try {
    if (!isRepeated) return decode(json, depth)
    if (!Array.isArray(json)) throw new JsonError(`must be an array, not ${describe(json)}`)
    return json.map((each: unknown) => decode(each, depth))
  } catch (error) {
    // Report only the innermost field name.
    if (!(error instanceof JsonError) || error instanceof FieldError) throw error
    throw new FieldError(`${name}: ${error.message}`)
  }
}

function chooseDecoder({ type }: FieldSchema): DecodeValue {
  const scalar = SCALARS[type]
  if (scalar !== undefined) return scalar
  const values = enumOf(type)
  if (values !== null) return enumDecoder(shortName(type), values)
  return (json, depth) => decodeMessage(planFields(type), json, depth + 1)
}

/** Returns the unqualified name of a type, such as `KeyValue` for `mvccpb.KeyValue`. */
function shortName(type: string): string {
  return type.slice(type.lastIndexOf('.') + 1)
}

const SCALARS: Readonly<Record<string, DecodeValue>> = {
  bool: decodeBool,
  string: decodeString,
  bytes: decodeBytes,
  int64: (json) => decodeInteger(json, -(2n ** 63n), 2n ** 63n),
  uint64: (json) => decodeInteger(json, 0n, 2n ** 64n),
  int32: (json) => Number(integer(json, -(2n ** 31n), 2n ** 31n)),
  uint32: (json) => Number(integer(json, 0n, 2n ** 32n)),
}

function decodeBool(json: unknown): boolean {
  if (typeof json !== 'boolean') throw new JsonError(`must be a bool, not ${describe(json)}`)
  return json
}

/**
 * Decodes a string. Lone surrogates are replaced with U+FFFD, because they cannot be encoded as
 * UTF-8.
 */
function decodeString(json: unknown): string {
  if (!isString(json)) throw new JsonError(`must be a string, not ${describe(json)}`)
  return /\p{Surrogate}/u.test(json) ? Buffer.from(json).toString() : json
}

function decodeInteger(json: unknown, min: bigint, end: bigint): Int64 {
  return fromBigInt(integer(json, min, end))
}

function integer(json: unknown, min: bigint, end: bigint): bigint {
  const digits = toDigits(json)
  // Check the length first, to avoid converting a huge string to a BigInt.
  if (digits === null || digits.length > 20 || !/^-?(?:0|[1-9]\d*)$/.test(digits))
    throw new JsonError(`must be an integer, not ${describe(json)}`)
  const value = BigInt(digits)
  if (value < min || value >= end) throw new JsonError(`is out of range: ${digits}`)
  return value
}

const BASE64 = /^[A-Za-z0-9+/_-]*={0,2}$/

/**
 * Decodes base64. As in Go, line breaks are ignored, so output from the `base64` command can be
 * used directly.
 */
function decodeBytes(json: unknown): Uint8Array {
  if (!isString(json)) throw new JsonError(`must be base64, not ${describe(json)}`)
  const text = /[\r\n]/.test(json) ? json.replaceAll(/[\r\n]/g, '') : json
  const isPadded = text.endsWith('=')
  if (!BASE64.test(text) || text.length % 4 === 1 || (isPadded && text.length % 4 !== 0))
    throw new JsonError('is not base64')
  const bytes = Buffer.from(text, 'base64')
  return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length)
}

/** Creates a decoder for an enum. Like the binary codec, it accepts unknown numeric values. */
function enumDecoder(name: string, values: EnumSchema): DecodeValue {
  return (json) => {
    if (typeof json !== 'string') return Number(integer(json, -(2n ** 31n), 2n ** 31n))
    const value = Object.hasOwn(values, json) ? values[json] : undefined
    if (value === undefined) throw new JsonError(`unknown value of ${name}`)
    return value
  }
}

function describe(json: unknown): string {
  if (json === null) return 'null'
  if (typeof json === 'string' && !isString(json)) return 'number'
  return Array.isArray(json) ? 'an array' : typeof json
}
