/** Checks a message against the schema. */
import { types } from 'node:util'
import { enumOf, fieldsOf } from '@coracle/etcd-protocol/internal'
import { checkNames, flag, integer, list, text, wrongType } from '../arguments.ts'

/** Throws a TypeError with the field path if a field is unknown or has the wrong type. */
export function checkMessage(name: string, message: unknown, type: string): void {
  const fields = fieldsOf(type)
  // Allow oneof names too, because decoded messages use them as discriminator properties.
  checkNames(name, message, [
    ...new Set(fields.flatMap((field) => [field.name, field.oneof ?? field.name])),
  ])
  for (const field of fields) {
    const value = (message as Record<string, unknown>)[field.name]
    if (value === undefined || value === null) continue
    const path = `${name}.${field.name}`
    for (const each of field.repeated ? list(path, value as unknown[]) : [value])
      checkValue(path, each, field.type)
  }
}

function checkValue(name: string, value: unknown, type: string): void {
  if (type === 'string') text(name, value)
  else if (type === 'bool') flag(name, value)
  else if (type === 'bytes') checkBytes(name, value)
  else if (type.endsWith('int64')) checkInt64(name, value)
  else if (type.endsWith('int32') || enumOf(type) !== null) integer(name, value)
  else checkMessage(name, value, type)
}

function checkBytes(name: string, value: unknown): void {
  if (!types.isUint8Array(value)) throw wrongType(name, 'a Uint8Array', value)
}

function checkInt64(name: string, value: unknown): void {
  const isHalves = typeof value === 'object' && value !== null && 'low' in value && 'high' in value
  if (!isHalves && !Number.isSafeInteger(value))
    throw wrongType(name, 'a safe integer or the result of fromBigInt', value)
}
