/**
 * Rejects unknown names in arguments. An ignored name, such as a misspelt condition, limit or `tls`,
 * would silently change the meaning of a call.
 *
 * raft-core and etcd-client share no dependency, so each has this file. A test keeps the two identical.
 */

/** Improves the check of a call whose callers often pass other names. */
export interface NameHints {
  /** Names that are accepted but never suggested, such as internal options. */
  readonly unlisted?: readonly string[]
  /** The advice for names that belong to another call or library. */
  readonly advice?: Readonly<Record<string, string>>
}

/** A longer list of names would hide the rest of the message. */
const MAX_LISTED_NAMES = 16

/** Names from other libraries that are not spelled like their equivalent here. */
const SYNONYMS = new Map([
  ['ssl', ['tls']],
  ['peers', ['membership', 'founders']],
  ['size', ['members']],
  ['path', ['location']],
  ['directory', ['location']],
  ['datadir', ['location']],
  ['port', ['listen']],
  ['host', ['listen']],
  ['hostname', ['host']],
  ['certificate', ['cert']],
  ['cafile', ['ca']],
  ['cacert', ['ca']],
  ['clientcertauth', ['requestCert']],
  ['reverse', ['order']],
])

/**
 * Throws a TypeError if `options` has a name that is not in `known`. The message begins with `subject`,
 * which names the call or the nested option, and suggests the nearest known name. An undefined option
 * counts as omitted. The caller checks that `options` is an object.
 */
export function checkOptionNames(
  subject: string,
  options: unknown,
  known: readonly string[],
  hints?: NameHints,
): void {
  if (typeof options !== 'object') return
  for (const name in options) {
    if (known.includes(name) || hints?.unlisted?.includes(name) === true) continue
    const value: unknown = Reflect.get(options, name)
    // An inherited method, such as `abort` of an AbortController, is not an option.
    if (value === undefined || (typeof value === 'function' && !Object.hasOwn(options, name)))
      continue
    const advice = hints?.advice && Object.hasOwn(hints.advice, name) ? hints.advice[name] : null
    throw new TypeError(
      `${subject}: unknown option ${printable(name)}: ${advice ?? suggestName(name, known)}`,
    )
  }
}

/**
 * Like `checkOptionNames`, but also rejects an unknown name whose value is undefined. Use it where an
 * omitted property selects more, as the end of a range does.
 */
export function checkPropertyNames(subject: string, value: object, known: readonly string[]): void {
  for (const name in value)
    if (!known.includes(name))
      throw new TypeError(
        `${subject}: unknown property ${printable(name)}: ${suggestName(name, known)}`,
      )
}

/** Returns advice for an unknown name, such as `did you mean tls?`. */
export function suggestName(name: string, known: readonly string[]): string {
  if (known.length === 0) return 'none are supported'
  const withoutUnit = known.find((each) => name === `${each}Ms`)
  if (withoutUnit !== undefined) return `did you mean ${withoutUnit}, which is not in milliseconds?`
  const given = name.toLowerCase()
  const distances = known.map((each) =>
    SYNONYMS.get(given)?.includes(each) ? 0 : editDistance(given, each.toLowerCase()),
  )
  const least = Math.min(...distances)
  const nearest = known.filter((_, at) => distances[at] === least)
  const similar =
    least <= Math.ceil(given.length / 4)
      ? nearest
      : known.filter((each) => each.startsWith(given.slice(0, 3)) || isPartOf(given, each))
  if (similar.length > 0) return `did you mean ${similar.slice(0, 3).join(' or ')}?`
  if (known.length > MAX_LISTED_NAMES) return `the nearest valid name is ${nearest[0]}`
  return `expected ${known.join(', ')}`
}

/** For example, `revision` is a part of `startRevision`. */
function isPartOf(lowerCase: string, name: string): boolean {
  return lowerCase.length > 3 && name.toLowerCase().includes(lowerCase)
}

function printable(name: string): string {
  return /^[\w$-]+$/.test(name) ? name : JSON.stringify(name)
}

/** The Levenshtein distance. */
function editDistance(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, at) => at)
  for (const letter of a) {
    const above = row
    let left = Number.POSITIVE_INFINITY
    row = above.map((distance, at) => {
      const diagonal = (above[at - 1] ?? distance) + (letter === b[at - 1] ? 0 : 1)
      return (left = Math.min(left + 1, distance + 1, diagonal))
    })
  }
  return row[b.length] ?? 0
}
