/** Human-readable sizes, counts and durations. */

const BYTE_UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB']
const DECIMAL_UNITS = ['B', 'kB', 'MB', 'GB', 'TB']

export function formatBytes(bytes: number): string {
  const power = Math.min(Math.floor(Math.log2(Math.max(bytes, 1)) / 10), BYTE_UNITS.length - 1)
  const amount = bytes / 1024 ** power
  return `${amount.toFixed(power > 0 && amount < 100 ? 1 : 0)} ${BYTE_UNITS[power]}`
}

/** Formats a size in SI units (powers of 1,000), as etcd's tools do. */
export function formatDecimalBytes(bytes: number): string {
  const power = Math.min(Math.floor(Math.log10(Math.max(bytes, 1)) / 3), DECIMAL_UNITS.length - 1)
  const tenths = Math.round((bytes / 1000 ** power) * 10)
  // Round half to even, as Go does.
  const rounded = tenths % 20 === 5 ? Math.floor(tenths / 10) : Math.round(tenths / 10)
  return `${bytes >= 10 && tenths < 100 ? (tenths / 10).toFixed(1) : rounded} ${DECIMAL_UNITS[power]}`
}

export function formatCount(count: number): string {
  return count.toLocaleString('en-US')
}

export function formatDuration(ms: number): string {
  if (ms < 1_000) return `${Math.round(ms)} ms`
  if (ms < 120_000) return `${Math.round(ms / 1_000)} s`
  return ms < 7_200_000 ? `${Math.round(ms / 60_000)} min` : `${Math.round(ms / 3_600_000)} h`
}
