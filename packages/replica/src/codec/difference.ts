import { inspect, isDeepStrictEqual, types } from 'node:util'
import { childrenOf, isObject, stepTo } from './children.ts'
import { isSame, pack } from './packed.ts'

/**
 * Compares two values and describes the first difference, including its path. Returns null if both
 * values have the same encoding.
 */
export function differenceOf(
  [one, other]: readonly [unknown, unknown],
  root: string,
): string | null {
  if (isSame(pack(one, root), pack(other, root))) return null
  const seen = new Set<object>()
  const open: (readonly [unknown, unknown, string])[] = [[one, other, root]]
  for (let next = open.pop(); next !== undefined; next = open.pop()) {
    const [a, b, path] = next
    if (!isContainer(a) || !isContainer(b) || !hasSameShape(a, b)) {
      if (!isDeepStrictEqual(a, b)) return `${path} (${show(a)} and ${show(b)})`
    } else if (!seen.has(a)) {
      seen.add(a)
      const [ours, theirs] = [childrenOf(a), childrenOf(b)]
      for (let at = ours.length - 1; at >= 0; at--)
        open.push([ours[at], theirs[at], path + stepTo(a, at, ours[at - 1])])
    }
  }
  return `${root} (shared references differ)`
}

function isContainer(value: unknown): value is object {
  return isObject(value) && !types.isDate(value) && !types.isUint8Array(value)
}

function hasSameShape(a: object, b: object): boolean {
  return (
    Object.getPrototypeOf(a) === Object.getPrototypeOf(b) &&
    childrenOf(a).length === childrenOf(b).length
  )
}

function show(value: unknown): string {
  return inspect(value, { depth: 1, maxArrayLength: 5, maxStringLength: 60, breakLength: Infinity })
}
