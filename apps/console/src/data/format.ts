import type { KeyRange } from '../api.ts'

const BYTE_UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB']
const INTEGER = new Intl.NumberFormat('en-US', { maximumFractionDigits: 0 })
const SHORT = new Intl.NumberFormat('en-US', { maximumSignificantDigits: 2 })

/** Formats a number, showing decimals only for values below 10. */
export function number(value: number): string {
  return value < 10 ? SHORT.format(value) : INTEGER.format(value)
}

export function counted(count: number, one: string, many = `${one}s`): string {
  return `${number(count)} ${count === 1 ? one : many}`
}

export function bytes(value: number): string {
  let power = 0
  while (value >= 1024 ** (power + 1) && power < BYTE_UNITS.length - 1) power += 1
  return `${number(value / 1024 ** power)} ${BYTE_UNITS[power]}`
}

export function duration(ms: number): string {
  if (ms < 1_000) return `${number(ms)} ms`
  if (ms < 120_000) return `${number(ms / 1_000)} s`
  if (ms < 7_200_000) return `${Math.round(ms / 60_000)} min`
  return ms < 172_800_000 ? `${number(ms / 3_600_000)} h` : `${number(ms / 86_400_000)} days`
}

/** Formats a duration without rounding, as in “1 h 5 s”. */
export function exactDuration(seconds: number): string {
  const parts = { h: seconds / 3_600, min: (seconds / 60) % 60, s: seconds % 60 }
  const shown = Object.entries(parts).filter(([, count]) => count >= 1)
  return shown.map(([unit, count]) => `${Math.floor(count)} ${unit}`).join(' ') || '0 s'
}

export function ago(ms: number): string {
  return ms < 10_000 ? 'just now' : `${duration(ms)} ago`
}

export function keyRange({ from = '', to }: KeyRange): string {
  return to === undefined ? `from ${from} onwards` : `from ${from} to ${to} (exclusive)`
}
