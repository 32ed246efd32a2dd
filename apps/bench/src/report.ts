import { cpus, totalmem } from 'node:os'

/** One measured value. */
export interface Row {
  readonly what: string
  readonly value: number
  /** The unit of `value`: `/s`, `ns`, `MiB`. */
  readonly unit: string
  /** etcd's result in the same run. */
  readonly etcd?: number
  /** Median ratio of `value` to etcd's result across all rounds. */
  readonly ratio?: number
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

/** A Markdown table for the documentation. */
export function table(rows: readonly Row[]): string {
  return ['| what | figure | etcd | ratio | |', '|---|--:|--:|--:|---|', ...rows.map(line)].join(
    '\n',
  )
}

export function line({ what, value, unit, etcd, ratio, note = '' }: Row): string {
  const theirs = etcd === undefined ? '' : `${figure(etcd)} ${unit}`
  return `| ${what} | ${figure(value)} ${unit} | ${theirs} | ${ratio?.toFixed(2) ?? ''} | ${note} |`
}

/** Formats a value to three significant digits, or as an integer if it is 100 or more. */
export function figure(value: number): string {
  if (value >= 100 || value === 0) return Math.round(value).toLocaleString('en')
  return value.toPrecision(3)
}
