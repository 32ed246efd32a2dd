/**
 * Preserves stored fields that a table's schema does not define.
 *
 * Most schemas strip unknown fields. During a rolling upgrade, a read-modify-write by old code
 * would therefore erase fields added by new code. To prevent this, a stripped field is kept if the
 * stored row has the same value at the same path. The comparison ignores array positions, so
 * elements can be reordered or removed. All other unknown fields are dropped, because they may be
 * untrusted input.
 */
import { isPlainObject } from '../format/json.ts'

/**
 * Returns the validated row with its unknown fields restored. A field is restored only if the
 * stored row already contains it.
 */
export function keepUnknown(input: unknown, output: unknown, readStored: () => unknown): unknown {
  return keep(input, output, new Path(() => [readStored()]))
}

/** Returns the row without the given field paths, such as `lines.note`. */
export function removeFields(row: unknown, fields: readonly string[] = []): unknown {
  return fields.reduce(remove, row)
}

function keep(input: unknown, output: unknown, path: Path): unknown {
  if (input === output) return output
  if (Array.isArray(input) && Array.isArray(output) && input.length === output.length)
    return output.map((item, at) => keep(input[at], item, path))
  if (!isPlainObject(input) || !isPlainObject(output)) return output
  const kept: [string, unknown][] = []
  for (const [field, given] of Object.entries(input)) {
    const isKnown = Object.hasOwn(output, field)
    if (isKnown && given === output[field]) continue
    const value = isKnown ? keep(given, output[field], path.to(field)) : path.to(field).find(given)
    if (value !== undefined) kept.push([field, value])
  }
  return kept.length === 0 ? output : { ...output, ...Object.fromEntries(kept) }
}

/**
 * Looks up a field path in the stored row. A path through an array can have several values. Results
 * are computed lazily and cached.
 */
class Path {
  readonly #gather: () => readonly unknown[]
  readonly #next = new Map<string, Path>()
  #values: readonly unknown[] | undefined
  #byText: Map<string | undefined, unknown> | undefined

  constructor(gather: () => readonly unknown[]) {
    this.#gather = gather
  }

  to(field: string): Path {
    const gather = (): unknown[] =>
      this.#list()
        .flat(Infinity)
        .filter(isPlainObject)
        .flatMap((each) => (Object.hasOwn(each, field) ? [each[field]] : []))
    const next = this.#next.get(field) ?? new Path(gather)
    this.#next.set(field, next)
    return next
  }

  /** Returns the stored value equal to `value`, or undefined if there is none. */
  find(value: unknown): unknown {
    this.#byText ??= new Map(this.#list().map((each) => [toText(each), each]))
    return this.#byText.size === 0 ? undefined : this.#byText.get(toText(value))
  }

  #list(): readonly unknown[] {
    return (this.#values ??= this.#gather())
  }
}

/** Like `JSON.stringify`, but returns undefined instead of throwing. */
function toText(value: unknown): string | undefined {
  try {
    return JSON.stringify(value)
  } catch {
    return undefined
  }
}

function remove(value: unknown, path: string): unknown {
  if (Array.isArray(value)) return value.map((item) => remove(item, path))
  if (!isPlainObject(value)) return value
  const fields = Object.entries(value)
    .filter(([field]) => field !== path)
    .map(([field, each]) =>
      path.startsWith(`${field}.`)
        ? [field, remove(each, path.slice(field.length + 1))]
        : [field, each],
    )
  return Object.fromEntries(fields)
}
