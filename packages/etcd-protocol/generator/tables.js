/** Generates runtime schema metadata for JSON conversion, reflection and service listing. */
import { describeFiles } from './descriptors.js'
import { enumsIn, fullName, messagesIn, methodsIn } from './names.js'

export function tablesOf(root, header) {
  const files = describeFiles(root).map(({ bytes, ...file }) => ({
    ...file,
    base64: Buffer.from(bytes).toString('base64'),
  }))
  return `/** ${header}: the schema as data. */
import type { EnumSchema, FieldSchema, FileSchema, MethodSchema } from '../schema-types.ts'

/** All RPC methods, in declaration order. */
export const METHODS: readonly MethodSchema[] = ${list(methodsIn(root).map(methodOf))}

/** The fields of each message, by its full name. */
export const MESSAGES: Readonly<Record<string, readonly FieldSchema[]>> = {
${messagesIn(root)
  .map((type) => `  '${fullName(type)}': ${list(type.fieldsArray.map(fieldOf), '  ')},\n`)
  .join('')}}

/** Name-to-number mappings, keyed by fully qualified enum name. */
export const ENUMS: Readonly<Record<string, EnumSchema>> = {
${enumsIn(root)
  .map((type) => `  '${fullName(type)}': ${literal(type.values)},\n`)
  .join('')}}

/** One file per package. */
export const FILES: readonly FileSchema[] = ${list(files)}
`
}

function methodOf(method) {
  return {
    service: fullName(method.parent),
    method: method.name,
    requestType: fullName(method.resolvedRequestType),
    responseType: fullName(method.resolvedResponseType),
    requestStream: method.requestStream === true,
    responseStream: method.responseStream === true,
  }
}

function fieldOf({ name, id, type, resolvedType, repeated, partOf }) {
  return {
    name,
    number: id,
    type: resolvedType === null ? type : fullName(resolvedType),
    ...(repeated ? { repeated } : {}),
    ...(partOf === null ? {} : { oneof: partOf.name }),
  }
}

function list(values, indent = '') {
  if (values.length === 0) return '[]'
  return `[\n${values.map((value) => `${indent}  ${literal(value)},\n`).join('')}${indent}]`
}

function literal(value) {
  if (Array.isArray(value)) return `[${value.map(literal).join(', ')}]`
  if (typeof value !== 'object') return typeof value === 'string' ? `'${value}'` : String(value)
  const fields = Object.entries(value).map(([name, each]) => `${name}: ${literal(each)}`)
  return `{ ${fields.join(', ')} }`
}
