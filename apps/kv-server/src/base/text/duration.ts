/** Parses and formats Go duration strings, such as `300ms`, `1.5h` and `1h30m`. */

const UNIT_MS: Readonly<Record<string, number>> = {
  ns: 1e-6,
  us: 1e-3,
  µs: 1e-3,
  ms: 1,
  s: 1_000,
  m: 60_000,
  h: 3_600_000,
}

const FORM = /^(?:(?:\d+(?:\.\d*)?|\.\d+)(?:ns|us|µs|ms|s|m|h))+$/

/**
 * Parses a duration into milliseconds, or returns null if it is invalid. A unit is required except
 * for `0`.
 */
export function parseDuration(text: string): number | null {
  if (text === '0') return 0
  if (!FORM.test(text)) return null
  let ms = 0
  for (const [, number, unit] of text.matchAll(/([\d.]+)(ns|us|µs|ms|s|m|h)/g))
    ms += Number(number) * (UNIT_MS[unit ?? ''] ?? Number.NaN)
  return Number.isFinite(ms) ? ms : null
}

/** Formats a duration as Go does, with nanosecond precision: `1.5ms`, `2m3.25s`. */
export function formatGoDuration(ms: number): string {
  const ns = Math.round(ms * 1e6)
  if (ns < 1e6) return `${ns / 1e3}µs`
  if (ns < 1e9) return `${ns / 1e6}ms`
  const [hours, minutes] = [Math.floor(ns / 3_600e9), Math.floor(ns / 60e9) % 60]
  return `${hours > 0 ? `${hours}h` : ''}${ns >= 60e9 ? `${minutes}m` : ''}${(ns % 60e9) / 1e9}s`
}
