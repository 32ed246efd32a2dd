/** Combines server, cluster and application metrics into a single Prometheus response. */
import type { Log } from '@coracle/cluster'
import { type EtcdMetrics, etcdMetrics } from '@coracle/etcd-api'
import { formatAllMetrics } from '@coracle/etcd-api/internal'
import { mergeMetrics } from '@coracle/etcd-protocol/internal'
import type { Environment } from '@coracle/raft-core'
import { runAfter } from '@coracle/raft-core/internal'
import { checkFunction, checkString } from '@coracle/raft-core/checks'

/**
 * A function that returns metrics in Prometheus text format, such as `db.metrics` from
 * `@coracle/tables`.
 */
export type MetricsSource = () => string | Promise<string>

/** Half of the default Prometheus scrape timeout. */
const SOURCE_TIMEOUT_MS = 5_000

export class MetricsPage {
  readonly ofServer: EtcdMetrics = { ...etcdMetrics(), addOthers: (own) => this.#addSources(own) }
  readonly #sources = new Set<MetricsSource>()
  readonly #log: Log
  readonly #clock: Pick<Environment, 'every' | 'after'>

  constructor(log: Log, clock: Pick<Environment, 'every' | 'after'>) {
    this.#log = log
    this.#clock = clock
  }

  readonly add = (source: MetricsSource): (() => void) => {
    checkFunction('source', source)
    this.#sources.add(source)
    return () => {
      this.#sources.delete(source)
    }
  }

  readonly format = (): Promise<string> => formatAllMetrics(this.ofServer)

  async #addSources(own: string): Promise<string> {
    const texts = await Promise.all(Array.from(this.#sources, (source) => this.#ask(source)))
    return mergeMetrics([own, ...texts])
  }

  /**
   * Collects metrics from one source. Errors and timeouts are logged and do not fail the scrape.
   */
  async #ask(source: MetricsSource): Promise<string> {
    try {
      const text = await this.#waitFor(source)
      checkString('its result', text)
      return text
    } catch (error) {
      const message = `skipped an addMetrics source: ${String(error)}`
      this.#log({ level: 'warn', type: 'metrics-failed', message })
      return ''
    }
  }

  #waitFor(source: MetricsSource): Promise<string> {
    let cancel: () => void
    return new Promise<string>((resolve, reject) => {
      cancel = runAfter(this.#clock, SOURCE_TIMEOUT_MS, () =>
        reject(new Error(`it has not answered in ${SOURCE_TIMEOUT_MS} ms`)),
      )
      Promise.resolve(source()).then(resolve, reject)
    }).finally(() => cancel())
  }
}
