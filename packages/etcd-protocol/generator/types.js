/** Generates TypeScript types for decoded messages. */
import protobuf from 'protobufjs'
import { enumsIn, fullName, messagesIn, methodsIn, typeName } from './names.js'

const SCALARS = {
  bool: 'boolean',
  string: 'string',
  bytes: 'Uint8Array',
  int32: 'number',
  uint32: 'number',
  int64: 'Int64',
  uint64: 'Int64',
}

export function typesOf(root, header) {
  const messages = messagesIn(root)
  return `/**
 * ${header}: the messages as they are decoded.
 *
 * Absent fields decode to their zero value, or to null for message and oneof fields.
 */
import type { Int64 } from '../int64.ts'

${[...distinct(enumsIn(root)).map(enumeration), ...distinct(messages).map(message)].join('\n')}
/** Every message, by its full name. */
export interface Messages {
${messages.map((type) => `  readonly '${fullName(type)}': ${typeName(type)}\n`).join('')}}

/** Every method, by its path. */
export interface Methods {
${methodsIn(root).map(method).join('')}}
`
}

/**
 * Removes duplicate types. For example, the v1 and v1alpha reflection packages define identical
 * messages.
 */
function distinct(objects) {
  const byName = new Map()
  for (const object of objects) {
    const known = byName.get(typeName(object))
    if (known === undefined) byName.set(typeName(object), object)
    else if (JSON.stringify(known) !== JSON.stringify(object))
      throw new Error(`${fullName(known)} and ${fullName(object)} need different names`)
  }
  return [...byName.values()]
}

function enumeration(type) {
  const values = Object.entries(type.values).map(([name, value]) => `  ${name}: ${value},\n`)
  return `${comment(type)}export const ${typeName(type)} = {\n${values.join('')}} as const\n`
}

function message(type) {
  const fields = type.fieldsArray.map(
    (field) =>
      `${comment(field, '  ')}  readonly ${field.name}${field.partOf?.oneof.length === 1 ? '?' : ''}: ${typeOf(field)}\n`,
  )
  const chosen = type.oneofsArray.map(({ name, oneof }) => {
    const members = oneof.map((member) => `'${member}'`).join(' | ')
    return `  /** The member that is set. */\n  readonly ${name}?: ${members}\n`
  })
  const body = [...fields, ...chosen].join('')
  return `${comment(type)}export interface ${typeName(type)} {${body === '' ? '' : `\n${body}`}}\n`
}

function typeOf(field) {
  const { resolvedType, type, repeated, partOf } = field
  const isMessage = resolvedType instanceof protobuf.Type
  // Enum fields have the type `number`, because a newer client may send a value that this schema
  // does not define.
  const one = isMessage ? typeName(resolvedType) : resolvedType === null ? SCALARS[type] : 'number'
  if (one === undefined) throw new Error(`no type for ${type} of ${field.fullName}`)
  if (repeated) return `readonly ${one}[]`
  return isMessage || partOf !== null ? `${one} | null` : one
}

function comment({ comment: text }, indent = '') {
  return text === null ? '' : `${indent}/** ${text.replaceAll('\n', ' ')} */\n`
}

function method({ resolvedRequestType: request, resolvedResponseType: response, parent, name }) {
  const types = `request: ${typeName(request)}; response: ${typeName(response)}`
  return `  readonly '${fullName(parent)}/${name}': { ${types} }\n`
}
