/** One page of metrics for a process: those of its server, of its cluster, and of what the service adds. */
import type { Log } from '@coracle/cluster'
import { type EtcdMetrics, etcdMetrics, formatAllMetrics } from '@coracle/etcd-api'
import { checkFunction, checkString } from '@coracle/raft-core/checks'

/** Returns metrics in the text format of Prometheus, as `metrics` of a database of tables does. */
export type MetricsSource = () => string | Promise<string>

export class MetricsPage {
  readonly ofServer: EtcdMetrics = { ...etcdMetrics(), formatOthers: () => this.#formatSources() }
  readonly #sources = new Set<MetricsSource>()
  readonly #log: Log

  constructor(log: Log) {
    this.#log = log
  }

  readonly add = (source: MetricsSource): (() => void) => {
    checkFunction('source', source)
    this.#sources.add(source)
    return () => {
      this.#sources.delete(source)
    }
  }

  readonly format = (): Promise<string> => formatAllMetrics(this.ofServer)

  /** Two databases describe the same metrics, and the format allows that only once. */
  async #formatSources(): Promise<string> {
    const texts = await Promise.all(Array.from(this.#sources, (source) => this.#ask(source)))
    const lines = new Set(texts.flatMap((text) => text.split('\n')))
    return Array.from(lines, (line) => line && `${line}\n`).join('')
  }

  /** A source that fails must not hide the others. */
  async #ask(source: MetricsSource): Promise<string> {
    try {
      const text = await source()
      checkString('its result', text)
      return text
    } catch (error) {
      const message = `a source of addMetrics is left out: ${String(error)}`
      this.#log({ level: 'warn', type: 'metrics-failed', message })
      return ''
    }
  }
}
