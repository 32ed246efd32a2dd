/**
 * `structuredClone` throws for a proxy, and `util.types.isMap` and `isSet` return false. They invoke
 * no trap, so a draft cannot notice them. Replacing them is the only way to keep their results right.
 *
 * Repeating the call after the error is not enough, because user code can catch the error. Drafts
 * that extend Map would satisfy `isMap`, but `Map.prototype.get.call` would silently find them empty.
 */
import { types } from 'node:util'
import type { Owner } from './draft.ts'

/**
 * Runs synchronous code with versions of these functions that accept drafts, then restores them.
 * Gives up if the program has frozen them.
 */
export function withDraftAwareBuiltIns(transaction: Owner, code: () => unknown): unknown {
  const { isMap, isSet } = types
  const clone = structuredClone
  const install = (...all: [clone: unknown, isMap: unknown, isSet: unknown]): boolean =>
    Reflect.set(globalThis, 'structuredClone', all[0]) &&
    Reflect.set(types, 'isMap', all[1]) &&
    Reflect.set(types, 'isSet', all[2])
  try {
    const isInstalled = install(
      (value: unknown, options?: never) => clone(transaction.copyOf(value), options),
      (value: unknown) => isMap(transaction.original(value)),
      (value: unknown) => isSet(transaction.original(value)),
    )
    return isInstalled ? code() : transaction.giveUp(null)
  } finally {
    install(clone, isMap, isSet)
  }
}
