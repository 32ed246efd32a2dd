/**
 * Decodes Protobuf without a schema, like `protoc --decode_raw`. For Kubernetes objects, the
 * standard type and metadata fields are shown by name.
 */
import { textOf, toHex } from './encodings.ts'

interface Field {
  readonly number: number
  readonly value: bigint | Uint8Array
}

/** Maps a field number to its name and any nested field names. */
interface Names {
  readonly [number: number]: readonly [name: string, within?: Names]
}

const KUBERNETES_MAGIC = [0x6b, 0x38, 0x73, 0]
const MAX_DEPTH = 32
const MAX_FIELD_NUMBER = 2 ** 29 - 1
const WIRE_TYPES = { varint: 0, fixed64: 1, bytes: 2, fixed32: 5 }
/** The tag for length-delimited field 1. This byte is also an ASCII line feed. */
const FIRST_TAG = 0x0a

const ENTRY: Names = { 1: ['key'], 2: ['value'] }
const TIME: Names = { 1: ['seconds'], 2: ['nanos'] }
const METADATA: Names = {
  1: ['name'],
  2: ['generateName'],
  3: ['namespace'],
  4: ['selfLink'],
  5: ['uid'],
  6: ['resourceVersion'],
  7: ['generation'],
  8: ['creationTimestamp', TIME],
  9: ['deletionTimestamp', TIME],
  10: ['deletionGracePeriodSeconds'],
  11: ['labels', ENTRY],
  12: ['annotations', ENTRY],
  13: ['ownerReferences', { 1: ['kind'], 3: ['name'], 4: ['uid'], 5: ['apiVersion'] }],
  14: ['finalizers'],
  17: ['managedFields', { 1: ['manager'], 2: ['operation'], 3: ['apiVersion'], 4: ['time', TIME] }],
}
const ENVELOPE: Names = {
  1: ['typeMeta', { 1: ['apiVersion'], 2: ['kind'] }],
  2: ['object', { 1: ['metadata', METADATA] }],
  3: ['contentEncoding'],
  4: ['contentType'],
}

export function isProtobuf(bytes: Uint8Array): boolean {
  return messageOf(bytes) !== null
}

/** Returns an empty string if the input is not valid Protobuf. */
export function protobufText(bytes: Uint8Array): string {
  const message = messageOf(bytes)
  return message ? [...linesOf(message.fields, message.names, 0)].join('\n') : ''
}

function messageOf(bytes: Uint8Array): { fields: readonly Field[]; names: Names } | null {
  const isObject = KUBERNETES_MAGIC.every((byte, at) => bytes[at] === byte)
  const fields = fieldsOf(isObject ? bytes.subarray(KUBERNETES_MAGIC.length) : bytes)
  return fields && { fields, names: isObject ? ENVELOPE : {} }
}

function* linesOf(fields: readonly Field[], names: Names, depth: number): Iterable<string> {
  const indent = '  '.repeat(depth)
  for (const { number, value } of fields) {
    const [name = number, within = {}] = names[number] ?? []
    if (typeof value === 'bigint') {
      yield `${indent}${name}: ${value}`
      continue
    }
    const text = textOf(value)
    // Prefer displaying the value as text, because short strings often also parse as Protobuf
    // messages.
    const mayNest = depth < MAX_DEPTH && (text === null || value[0] === FIRST_TAG)
    const nested = mayNest ? fieldsOf(value) : null
    if (nested !== null) {
      yield `${indent}${name} {`
      yield* linesOf(nested, within, depth + 1)
      yield `${indent}}`
      continue
    }
    // Split multi-line strings so that diffs show only the changed lines.
    const parts =
      text?.split(/(?<=\n)/).map((line) => JSON.stringify(line)) ?? toHex(value).split('\n')
    yield `${indent}${name}: ${parts.join(`\n${indent}  `)}`
  }
}

/** Parses a message's fields. Returns null if the input is empty or malformed. */
function fieldsOf(bytes: Uint8Array): Field[] | null {
  let at = 0
  const varint = (): bigint | null => {
    let value = 0n
    for (let shift = 0n; shift < 70n && at < bytes.length; shift += 7n) {
      const byte = bytes[at++] as number
      value |= BigInt(byte & 0x7f) << shift
      if (byte < 0x80) return BigInt.asIntN(64, value)
    }
    return null
  }
  const take = (length: number): Uint8Array | null =>
    length >= 0 && length <= bytes.length - at ? bytes.subarray(at, (at += length)) : null
  const fixed = (length: number): bigint | null =>
    take(length)?.reduceRight((value, byte) => (value << 8n) | BigInt(byte), 0n) ?? null
  const readers: Record<number, () => Field['value'] | null> = {
    [WIRE_TYPES.varint]: varint,
    [WIRE_TYPES.fixed64]: () => fixed(8),
    [WIRE_TYPES.bytes]: () => take(Number(varint() ?? -1)),
    [WIRE_TYPES.fixed32]: () => fixed(4),
  }
  const fields: Field[] = []
  do {
    const tag = varint() ?? 0n
    const number = Number(tag >> 3n)
    const value = readers[Number(tag & 7n)]?.() ?? null
    if (value === null || number < 1 || number > MAX_FIELD_NUMBER) return null
    fields.push({ number, value })
  } while (at < bytes.length)
  return fields
}
