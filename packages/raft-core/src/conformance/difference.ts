/**
 * Describes the first difference in type or content between two values, or returns null if they are
 * equal. Buffers are compared as Uint8Arrays, undefined properties are treated as missing, and the
 * order of maps and sets is ignored.
 */
export function firstDifference(
  actual: unknown,
  expected: unknown,
  path: string,
  ancestors: readonly unknown[] = [],
): string | null {
  if (Object.is(actual, expected)) return null
  if (!isObject(actual) || !isObject(expected) || typeOf(actual) !== typeOf(expected))
    return `${path} is ${show(actual)}, and ${show(expected)} was expected`
  if (isBinary(actual) && isBinary(expected))
    return differentBytes(bytesOf(actual), bytesOf(expected), path)
  if (ancestors.includes(expected)) return null
  const visited = [...ancestors, expected]
  if (sizeOf(actual) !== sizeOf(expected))
    return `${path} has ${sizeOf(actual)} items, and ${sizeOf(expected)} were expected`
  if (isCollection(actual) && isCollection(expected)) {
    const unmatched = [...actual]
    for (const item of expected) {
      const at = unmatched.findIndex((each) => firstDifference(each, item, '', visited) === null)
      if (at < 0) return `${path} has different items than expected`
      unmatched.splice(at, 1)
    }
  }
  if (actual instanceof Date && expected instanceof Date)
    return firstDifference(actual.toJSON(), expected.toJSON(), path)
  const keys = new Set([...Object.keys(actual), ...Object.keys(expected)])
  if (expected instanceof Error) keys.add('message')
  for (const key of keys) {
    const difference = firstDifference(actual[key], expected[key], `${path}.${key}`, visited)
    if (difference !== null) return difference
  }
  return null
}

function differentBytes(actual: Uint8Array, expected: Uint8Array, path: string): string | null {
  if (actual.byteLength !== expected.byteLength)
    return `${path} has ${actual.byteLength} bytes, and ${expected.byteLength} were expected`
  for (let index = 0; index < actual.length; index++)
    if (actual[index] !== expected[index])
      return `${path} differs at byte ${index} of ${actual.byteLength}`
  return null
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null
}

function isBinary(value: unknown): value is ArrayBuffer | ArrayBufferView {
  return ArrayBuffer.isView(value) || value instanceof ArrayBuffer
}

function isCollection(value: unknown): value is Map<unknown, unknown> | Set<unknown> {
  return value instanceof Map || value instanceof Set
}

function bytesOf(value: ArrayBuffer | ArrayBufferView): Uint8Array {
  return ArrayBuffer.isView(value)
    ? new Uint8Array(value.buffer, value.byteOffset, value.byteLength)
    : new Uint8Array(value)
}

function sizeOf(value: object): number | null {
  if (Array.isArray(value)) return value.length
  return isCollection(value) ? value.size : null
}

function typeOf(value: object): string {
  return Object.prototype.toString.call(value)
}

function show(value: unknown): string {
  if (typeof value === 'string') return JSON.stringify(value)
  if (typeof value === 'bigint') return `${value}n`
  return isObject(value) ? typeOf(value) : String(value)
}
