/** Formats responses in etcdctl's output formats. */
import type { Bytes } from '@coracle/etcd-client'
import { type FieldSchema, type Int64, toBigInt, toUnsigned } from '@coracle/etcd-protocol'
import { enumOf, fieldsOf, hexEscaped } from '@coracle/etcd-protocol/internal'
import type { KeyValue, ResponseHeader } from '@coracle/etcd-protocol/wire'
import { goQuoted } from '../base/text/escapes.ts'
import { hexId } from '../base/text/ids.ts'

export type Format = 'simple' | 'json' | 'fields' | 'table'

export interface Style {
  readonly writeOut: Format
  readonly hex?: boolean
  readonly printValueOnly?: boolean
  readonly countOnly?: boolean
}

const ID_FIELDS = ['cluster_id', 'member_id', 'ID']
const ZEROS = ['0', 'false', '""', '[]']

/** Concatenates strings and raw bytes, which may not be valid UTF-8. */
export function joinBytes(parts: readonly Bytes[]): Uint8Array {
  return Buffer.concat(parts.map((part) => Buffer.from(part)))
}

/** Formats a key-value pair for `simple` output, with the key and value on separate lines. */
export function pairLines(
  { key, value }: Pick<KeyValue, 'key' | 'value'>,
  style: Style,
): readonly Bytes[] {
  const lines = style.printValueOnly ? [value] : [key, value]
  return style.hex ? lines.map(hexEscaped) : lines
}

/**
 * Serialises a message like Go's JSON encoder: zero values are omitted, bytes are base64, and
 * 64-bit integers keep full precision (unlike with `JSON.stringify`). With `hex`, IDs are
 * hexadecimal strings.
 */
export function formatJson(type: string, message: object, style: Pick<Style, 'hex'> = {}): string {
  const members = fieldsOf(type).flatMap((field) => {
    const value = (message as Record<string, unknown>)[field.name]
    if (value === null || value === undefined) return []
    const text = Array.isArray(value)
      ? `[${value.map((each) => formatJsonValue(field, each, style)).join(',')}]`
      : formatJsonValue(field, value, style)
    return ZEROS.includes(text) ? [] : [`"${field.name}":${text}`]
  })
  const object = `{${members.join(',')}}`
  // Go's JSON encoder nests a protobuf oneof in a wrapper object.
  return type === 'etcdserverpb.ResponseOp' ? `{"Response":${object}}` : object
}

function formatJsonValue(
  { name, type }: FieldSchema,
  value: unknown,
  style: Pick<Style, 'hex'>,
): string {
  if (style.hex && ID_FIELDS.includes(name)) return `"${hexId(value as Int64)}"`
  if (type === 'int64') return String(toBigInt(value as Int64))
  if (type === 'uint64') return String(toUnsigned(value as Int64))
  if (type === 'bytes') return `"${Buffer.from(value as Uint8Array).toString('base64')}"`
  const isMessage = type.includes('.') && enumOf(type) === null
  return isMessage ? formatJson(type, value as object, style) : JSON.stringify(value)
}

/** Formats a response for `--write-out=fields`, with one field per line. */
export function fieldLines(
  fields: Readonly<Record<string, string | bigint | boolean>>,
  prefix = '',
): readonly string[] {
  return Object.entries(fields).map(([name, value]) => `"${prefix}${name}" : ${value}`)
}

export function headerFields(header: ResponseHeader | null, { hex }: Style): readonly string[] {
  const id = hex ? hexId : toUnsigned
  const revision = toBigInt(header?.revision)
  return fieldLines({
    ClusterID: id(header?.cluster_id),
    MemberID: id(header?.member_id),
    ...(revision > 0n ? { Revision: revision } : {}),
    RaftTerm: toUnsigned(header?.raft_term),
  })
}

export function pairFields(pair: KeyValue, { hex }: Style, prefix = ''): readonly string[] {
  const fields = {
    Key: goQuoted(pair.key),
    CreateRevision: toBigInt(pair.create_revision),
    ModRevision: toBigInt(pair.mod_revision),
    Version: toBigInt(pair.version),
    Value: goQuoted(pair.value),
    Lease: hex ? hexId(pair.lease).padStart(16, '0') : toBigInt(pair.lease),
  }
  return fieldLines(fields, prefix)
}
