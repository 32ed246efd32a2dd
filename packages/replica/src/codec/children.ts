/** The containers among values: arrays, plain objects, Maps and Sets. */
import { types } from 'node:util'

/** The elements of a container in order; keys and values alternate. */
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

/** The step from a container to one of its children, for a path such as `state.seats.get("a1")`. */
export function stepTo(container: object, children: readonly unknown[], at: number): string {
  if (Array.isArray(container)) return `[${at}]`
  if (types.isSet(container)) return `.values()[${at}]`
  if (at % 2 === 0) return `.keys()[${at / 2}]`
  const key = children[at - 1]
  if (types.isMap(container))
    return isObject(key) ? `.values()[${(at - 1) / 2}]` : `.get(${literal(key)})`
  return /^[a-z_$][\w$]*$/i.test(key as string) ? `.${key as string}` : `[${literal(key)}]`
}

export function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null
}

function literal(key: unknown): string {
  return typeof key === 'string' ? JSON.stringify(key) : String(key)
}
