/**
 * Fields that the schema of a table does not know.
 *
 * Most schemas drop them. During a rollout, old code that reads a row and puts it back would so erase what
 * new code has added. The rule: a dropped field is kept if the row that was read has it at the same path
 * with the same value. All items of an array have one path, so they can be changed, moved and removed. Any
 * other field stays dropped, since it may come from a request.
 */
import { isPlainObject } from '../format/json.ts'

/** The output of the schema, with the fields of its input that the rule keeps. */
export function keepUnknown(input: unknown, output: unknown, readStored: () => unknown): unknown {
  return keep(input, output, new Path(() => [readStored()]))
}

/** The row without the fields, each of which is a path such as `lines.note`. */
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

/** The values that the stored row has at one path. They are gathered once, and only if a field was dropped. */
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

  /** The stored value that equals this one; undefined if there is none. */
  find(value: unknown): unknown {
    this.#byText ??= new Map(this.#list().map((each) => [toText(each), each]))
    return this.#byText.size === 0 ? undefined : this.#byText.get(toText(value))
  }

  #list(): readonly unknown[] {
    return (this.#values ??= this.#gather())
  }
}

/** Undefined for what is no JSON, and so equals nothing that is stored. */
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
