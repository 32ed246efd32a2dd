/** Updates an existing state with fields that were newly added to `initial()`. */
import { isObject, setOwn } from '../codec/children.ts'
import { classify } from '../codec/kinds.ts'
import { unpack } from '../codec/packed.ts'
import type { Versions } from '../machine.ts'
import type { Addition } from './entries.ts'
import { initialState } from './user-code.ts'

/**
 * Objects with more keys than this limit are treated as dictionaries, and are not scanned for new
 * fields.
 */
const MAX_KEYS = 100
const MAX_FIELDS = 1_000
const MAX_DEPTH = 4

/** Returns the initial state's fields by path, in breadth-first order. */
export function listInitialFields(versions: Versions): ReadonlyMap<string, unknown> {
  const state = initialState(versions.get(versions.newest))
  const fields = new Map<string, unknown>()
  const open: (readonly [readonly string[], unknown])[] = [[[], state]]
  for (const [path, value] of open) {
    const entries = isRecord(value) && path.length < MAX_DEPTH ? Object.entries(value) : []
    if (entries.length > MAX_KEYS || fields.size + entries.length > MAX_FIELDS) continue
    for (const [key, child] of entries) {
      fields.set(JSON.stringify([...path, key]), child)
      open.push([[...path, key], child])
    }
  }
  return fields
}

/** Adds a field, unless it already exists or its parent was deleted. */
export function addField(state: object, [path, value]: Addition): void {
  const keys = JSON.parse(path) as string[]
  const name = keys.pop() as string
  let parent: unknown = state
  for (const key of keys)
    parent = isRecord(parent) && Object.hasOwn(parent, key) ? parent[key] : undefined
  if (isRecord(parent) && Object.isExtensible(parent) && !Object.hasOwn(parent, name))
    setOwn(parent, name, unpack(value))
}

function isRecord(value: unknown): value is Record<string, unknown> {
  return isObject(value) && classify(value) === 'Object'
}
