/**
 * A reflection-based JSON encoder. Produces compact output with proto field names, 64-bit integers
 * as strings, bytes as base64 and enums as names. Default values are omitted unless they are set in
 * a oneof.
 */
import { type FieldSchema, type Int64, toBigInt, toUnsigned } from '@coracle/etcd-protocol'
import { enumOf, type EnumSchema, fieldsOf } from '@coracle/etcd-protocol/internal'

/** Converts a message object to JSON. Takes the same objects as the binary codec. */
export type JsonEncoder<Message> = (message: Message) => string

/** Creates a JSON encoder for a message type, given its fully qualified name. */
export function jsonEncoder<Message extends object>(name: string): JsonEncoder<Message> {
  return (message) => encodeMessage(name, message)
}

/** Returns the value as JSON, or null for a default value. */
type EncodeValue = (value: never) => string | null

interface FieldPlan {
  readonly name: string
  /** The precomputed `"name":` prefix. */
  readonly label: string
  readonly isRepeated: boolean
  readonly isOneofMember: boolean
  readonly encode: EncodeValue
  /**
   * The field's default value as JSON. Defaults are normally omitted, but must be written inside
   * lists and oneofs.
   */
  readonly zero: string
}

/** Cache keyed by fully qualified message name. */
const plans = new Map<string, readonly FieldPlan[]>()

/**
 * Returns the field encoders for a message type. They are built lazily, because message types can
 * be recursive.
 */
function planFields(type: string): readonly FieldPlan[] {
  const known = plans.get(type)
  if (known !== undefined) return known
  const plan = fieldsOf(type).map((field) => ({
    name: field.name,
    label: `${JSON.stringify(field.name)}:`,
    isRepeated: field.repeated === true,
    isOneofMember: field.oneof !== undefined,
    ...chooseEncoding(field),
  }))
  plans.set(type, plan)
  return plan
}

function encodeMessage(type: string, message: object): string {
  const values = message as Readonly<Record<string, unknown>>
  let json = ''
  for (const field of planFields(type)) {
    // Skip unset oneof fields, which inherit a default value from the prototype.
    if (field.isOneofMember && !Object.hasOwn(values, field.name)) continue
    const value = values[field.name]
    if (value === undefined || value === null) continue
    const text = encodeField(field, value)
    if (text !== null) json += `${json === '' ? '' : ','}${field.label}${text}`
  }
  return `{${json}}`
}

function encodeField(field: FieldPlan, value: unknown): string | null {
  if (!field.isRepeated) {
    const text = field.encode(value as never)
    return text === null && field.isOneofMember ? field.zero : text
  }
  const list = value as readonly unknown[]
  if (list.length === 0) return null
  return `[${list.map((each) => field.encode(each as never) ?? field.zero).join(',')}]`
}

interface Encoding {
  readonly encode: EncodeValue
  readonly zero: string
}

function chooseEncoding({ type }: FieldSchema): Encoding {
  const scalar = SCALARS[type]
  if (scalar !== undefined) return scalar
  const values = enumOf(type)
  if (values !== null) return enumEncoding(values)
  return { encode: (value: object) => encodeMessage(type, value), zero: '{}' }
}

const NUMBER: Encoding = {
  encode: (value: number) => (value === 0 ? null : String(value)),
  zero: '0',
}

const SCALARS: Readonly<Record<string, Encoding>> = {
  bool: { encode: (value: boolean) => (value ? 'true' : null), zero: 'false' },
  string: {
    encode: (value: string) => (value === '' ? null : JSON.stringify(value)),
    zero: '""',
  },
  bytes: { encode: encodeBytes, zero: '""' },
  int64: { encode: (value: Int64) => encodeInteger(toBigInt(value)), zero: '"0"' },
  uint64: { encode: (value: Int64) => encodeInteger(toUnsigned(value)), zero: '"0"' },
  int32: NUMBER,
  uint32: NUMBER,
}

function encodeInteger(value: bigint): string | null {
  return value === 0n ? null : `"${value}"`
}

function encodeBytes(value: Uint8Array): string | null {
  if (value.length === 0) return null
  return `"${Buffer.from(value.buffer, value.byteOffset, value.length).toString('base64')}"`
}

/** Unknown values are encoded as numbers. */
function enumEncoding(values: EnumSchema): Encoding {
  const names = new Map(Object.entries(values).map(([name, number]) => [number, `"${name}"`]))
  const encode = (value: number): string => names.get(value) ?? String(value)
  return { encode: (value: number) => (value === 0 ? null : encode(value)), zero: encode(0) }
}
