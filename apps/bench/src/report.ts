import { cpus, totalmem } from 'node:os'
import type { Samples } from './statistics.ts'

/** The results of several systems in the same rounds. */
export interface Comparison {
  readonly samples: Samples
  readonly ratios?: Samples
}

/** A single measurement or a comparison. */
export type Row = ({ readonly value: number } | Comparison) & {
  readonly what: string
  /** For example `/s`, `ns` or `MiB`. Empty for a count. */
  readonly unit: string
  /** Names the table, if the benchmark has several tables with the same columns. */
  readonly section?: string
  readonly note?: string
}

/** A benchmark, which yields each result as soon as it is available. */
export type Bench = (
  progress: (what: string) => void,
) => AsyncIterable<Row> | Iterable<Row> | Promise<Iterable<Row>>

/** Describes the hardware and Node.js version for the report. */
export function machine(): string {
  const [cpu] = cpus()
  const memory = Math.round(totalmem() / 2 ** 30)
  return `${cpus().length} x ${cpu?.model ?? 'unknown processor'}, ${memory} GiB, Node ${process.versions.node}`
}

/** Inverts the ratio of a cost, such as time or memory, so that a higher ratio is always better. */
export function advantage(ratio: number, unit: string): number {
  return unit.includes('/') || unit === '%' ? ratio : 1 / ratio
}

export function ratioFigure(ratio: number): string {
  return ratio.toFixed(ratio < 10 ? 2 : 0)
}

/** Formats a fraction below 100 to three significant digits, and other values as integers. */
export function figure(value: number): string {
  if (value >= 100 || Number.isInteger(value)) return Math.round(value).toLocaleString('en')
  return value.toPrecision(3)
}
