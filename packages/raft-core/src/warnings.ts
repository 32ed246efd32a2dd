/** Reports likely configuration mistakes that do not justify an error. */

/** Receives a warning. Must not throw. */
export type Warn = (message: string) => void

interface Host {
  readonly process?: { emitWarning?(message: string, type: string): void }
  readonly console?: { warn(message: string): void }
}

/**
 * Emits a process warning, or logs to the console in a browser.
 *
 * @internal
 */
export function emitWarning(message: string): void {
  const host = globalThis as Host
  if (host.process?.emitWarning === undefined) host.console?.warn(message)
  else host.process.emitWarning(message, 'CoracleWarning')
}

/** Prefixes a message, because a process may run thousands of groups. */
export function inGroup(name: string, message: string): string {
  return `group ${JSON.stringify(name)}: ${message}`
}

export function namesGroup(name: string, message: string): boolean {
  return message.startsWith(inGroup(name, ''))
}

/**
 * Emits one warning that names every unknown option, and returns the known options. Unknown options
 * are not rejected, because programs may pass one configuration object to several functions.
 *
 * @internal
 */
export function warnUnknownOptions<Options extends object>(
  caller: string,
  options: Options,
  known: readonly (keyof Options & string)[],
  warn: Warn = emitWarning,
): Options {
  const isKnown = (name: string): boolean => (known as readonly string[]).includes(name)
  const given = Object.entries(options).filter(([, value]) => value !== undefined)
  const unknown = given.filter(([name]) => !isKnown(name))
  if (unknown.length === 0) return options
  const described = unknown.map(([name]) => describeUnknownOption(name, known))
  warn(`${caller} ignores the ${described.join('; and the ')}`)
  return Object.fromEntries(given.filter(([name]) => isKnown(name))) as Options
}

/** Names from other libraries that are not spelled like their equivalent here. */
const SYNONYMS = new Map([
  ['ssl', 'tls'],
  ['peers', 'membership'],
  ['path', 'location'],
  ['directory', 'location'],
  ['port', 'listen'],
  ['host', 'listen'],
  ['hostname', 'host'],
  ['certificate', 'cert'],
])

/**
 * Returns a message such as `unknown option ssl: did you mean tls?`.
 *
 * @internal
 */
export function describeUnknownOption(name: string, known: readonly string[]): string {
  const given = name.toLowerCase()
  const distances = known.map((each) =>
    each === SYNONYMS.get(given) ? 0 : editDistance(given, each.toLowerCase()),
  )
  const least = Math.min(...distances)
  const similar = known.filter((each, at) =>
    least <= Math.ceil(given.length / 4)
      ? distances[at] === least
      : each.startsWith(given.slice(0, 3)),
  )
  const hint = similar.length === 0 ? '' : `: did you mean ${similar.slice(0, 3).join(' or ')}?`
  return `unknown option ${name}${hint}`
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
