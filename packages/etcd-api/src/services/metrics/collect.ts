/** Helpers for metrics whose values are read from a callback at scrape time. */
import { Counter, Gauge, type LabelValues, type Registry } from 'prom-client'

export interface Description<Label extends string = string> {
  readonly name: string
  readonly help: string
  readonly labels?: readonly Label[]
}

/** A metric value followed by its label values, in declaration order. */
export type Sample = readonly [value: number, ...labels: string[]]

export function gauge(registry: Registry, description: Description, read: () => number): void {
  gauges(registry, description, () => [[read()]])
}

export function counter(registry: Registry, description: Description, read: () => number): void {
  counters(registry, description, () => [[read()]])
}

/**
 * Registers a gauge with labels. A series disappears when `read` stops returning it, for example
 * after a peer is removed.
 */
export function gauges(
  registry: Registry,
  { name, help, labels = [] }: Description,
  read: () => Iterable<Sample>,
): void {
  const metric = new Gauge({
    name,
    help,
    labelNames: [...labels],
    registers: [registry],
    collect() {
      metric.reset()
      for (const [value, ...values] of read()) metric.set(labelled(labels, values), value)
    },
  })
}

export function counters(
  registry: Registry,
  { name, help, labels = [] }: Description,
  read: () => Iterable<Sample>,
): void {
  const metric = new Counter({
    name,
    help,
    labelNames: [...labels],
    registers: [registry],
    collect() {
      metric.reset()
      for (const [value, ...values] of read()) metric.inc(labelled(labels, values), value)
    },
  })
}

function labelled(names: readonly string[], values: readonly string[]): LabelValues<string> {
  return Object.fromEntries(names.map((name, i) => [name, values[i] ?? '']))
}
