const DAY_MS = 86_400_000

/**
 * Runs `work` with spies on `Date` and `Math.random`, and with the clock advanced by `skewDays`.
 * The spies record calls in `used` instead of throwing, because a command could swallow the error.
 */
export function withWatchedGlobals<Value>(
  skewDays: number,
  used: Set<string>,
  work: () => Value,
): Value {
  const real = { Date, random: Math.random }
  const read = (source: string): number => {
    used.add(source)
    return real.Date.now() + skewDays * DAY_MS
  }
  globalThis.Date = new Proxy(real.Date, {
    get: (target, name) => (name === 'now' ? () => read('Date.now()') : Reflect.get(target, name)),
    construct: (target, values, subclass) =>
      Reflect.construct(target, values.length === 0 ? [read('new Date()')] : values, subclass),
    apply: () => new real.Date(read('Date()')).toString(),
  })
  Math.random = () => {
    used.add('Math.random()')
    return real.random()
  }
  try {
    return work()
  } finally {
    globalThis.Date = real.Date
    Math.random = real.random
  }
}
