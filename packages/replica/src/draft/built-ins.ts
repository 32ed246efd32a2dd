/**
 * `structuredClone` throws for a proxy, and `util.types.isMap` and `isSet` return false. They invoke
 * no trap, so a draft cannot notice them. Replacing them is the only way to keep their results right.
 */
import { types } from 'node:util'
import type { Owner } from './draft.ts'

/** Runs synchronous code with versions of these functions that accept drafts, then restores them. */
export function withDraftAwareBuiltIns(transaction: Owner, code: () => unknown): unknown {
  const { isMap, isSet } = types
  const clone = structuredClone
  const install = (...all: [clone: unknown, isMap: unknown, isSet: unknown]): void => {
    ;(globalThis as Record<string, unknown>)['structuredClone'] = all[0]
    ;(types as Record<string, unknown>)['isMap'] = all[1]
    ;(types as Record<string, unknown>)['isSet'] = all[2]
  }
  install(
    (value: unknown, options?: never) => clone(transaction.copyOf(value), options),
    (value: unknown) => isMap(transaction.original(value)),
    (value: unknown) => isSet(transaction.original(value)),
  )
  try {
    return code()
  } finally {
    install(clone, isMap, isSet)
  }
}
