import type { DataSet } from './etcd/load.ts'

/** Keeps the live data of the store benchmark below 4 MiB, and its history below 32 MiB. */
export function dataSetOf(valueBytes: number): DataSet {
  const keys = Math.min(2_000, Math.floor((4 << 20) / valueBytes))
  return { keys, valueBytes, compactEvery: 8 * keys }
}
