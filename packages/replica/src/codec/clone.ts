import { types } from 'node:util'
import { isObject, setOwn } from './children.ts'
import { classify } from './kinds.ts'
import type { Work } from './work.ts'

const SLICE_VALUES = 8_192

/**
 * A deep copy of any state, also of one that cannot be encoded, so that a migration can mend it.
 * Functions and instances of classes are not copied, but shared.
 */
export function* clone<Value>(value: Value): Work<Value> {
  const copies = new Map<object, object>()
  const copy = (child: unknown): unknown => {
    if (!isObject(child)) return child
    const made = copies.get(child) ?? createEmpty(child)
    if (made !== child) copies.set(child, made)
    return made
  }
  const root = copy(value) as Value
  let count = 0
  // The loop also visits the objects that it adds.
  for (const [from, to] of copies)
    for (const [key, child] of listEntries(from)) {
      if (types.isMap(to)) to.set(copy(key), copy(child))
      else if (types.isSet(to)) to.add(copy(child))
      else setOwn(to, key as string, copy(child))
      if (++count % SLICE_VALUES === 0) yield
    }
  return root
}

function createEmpty(value: object): object {
  const prototype = Object.getPrototypeOf(value) as object | null
  switch (classify(value)) {
    case 'Array':
      return []
    case 'Map':
      return new Map()
    case 'Set':
      return new Set()
    case 'Date':
    case 'Uint8Array':
      return structuredClone(value)
    case 'Buffer':
      return Buffer.from(value as Buffer)
    case 'Object':
      return {}
    case 'bare':
      return Object.create(null)
    case null:
      return Object.hasOwn(prototype as object, 'constructor') ? value : Object.create(prototype)
  }
}

function listEntries(value: object): Iterable<readonly [unknown, unknown]> {
  if (Array.isArray(value) || types.isMap(value) || types.isSet(value)) return value.entries()
  return types.isUint8Array(value) ? [] : Object.entries(value)
}
