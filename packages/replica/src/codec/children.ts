/** Helpers for container values: arrays, plain objects, Maps and Sets. */
import { types } from 'node:util'

/**
 * Lists a container's elements in order. For objects and Maps, the list alternates between keys and
 * values.
 */
export function childrenOf(container: object): readonly unknown[] {
  if (Array.isArray(container)) return container
  if (types.isSet(container)) return [...container]
  const children: unknown[] = []
  if (types.isMap(container)) container.forEach((value, key) => children.push(key, value))
  else
    for (const key of Object.keys(container))
      children.push(key, (container as Record<string, unknown>)[key])
  return children
}

/**
 * Returns the accessor expression for one element of a container, such as `[0]`, `.name` or
 * `.get("a1")`. `at` is an index into the list returned by `childrenOf`.
 */
export function stepTo(container: object, at: number, key: unknown): string {
  if (Array.isArray(container)) return `[${at}]`
  if (types.isSet(container)) return `.values()[${at}]`
  if (at % 2 === 0) return `.keys()[${at / 2}]`
  if (!types.isMap(container)) return stepToProperty(key as string)
  return isObject(key) ? `.values()[${(at - 1) / 2}]` : `.get(${literal(key)})`
}

export function stepToProperty(key: string): string {
  return /^[a-z_$][\w$]*$/i.test(key) ? `.${key}` : `[${literal(key)}]`
}

/** Sets an own property. Unlike assignment, this is safe for the key `__proto__`. */
export function setOwn(target: object, key: string, value: unknown): void {
  if (key === '__proto__')
    Object.defineProperty(target, key, {
      value,
      writable: true,
      enumerable: true,
      configurable: true,
    })
  else (target as Record<string, unknown>)[key] = value
}

export function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null
}

function literal(key: unknown): string {
  return typeof key === 'string' ? JSON.stringify(key) : String(key)
}
