/**
 * Runs synchronous `work` while `Date` takes the time from `read`, which is told how it was asked. This
 * shows whether the user's code depends on the system's clock.
 */
export function withSystemClock<Value>(read: (source: string) => number, work: () => Value): Value {
  const real = globalThis.Date
  globalThis.Date = new Proxy(real, {
    get: (target, name) => (name === 'now' ? () => read('Date.now()') : Reflect.get(target, name)),
    construct: (target, values, subclass) =>
      Reflect.construct(target, values.length === 0 ? [read('new Date()')] : values, subclass),
    apply: () => new real(read('Date()')).toString(),
  })
  try {
    return work()
  } finally {
    globalThis.Date = real
  }
}
