/** One page of metrics for a process: those of its server, of its cluster, and of what the service adds. */
import type { Log } from '@coracle/cluster'
import { type EtcdMetrics, etcdMetrics, formatAllMetrics } from '@coracle/etcd-api'
import { mergeMetrics } from '@coracle/etcd-protocol/metrics'
import type { Environment } from '@coracle/raft-core'
import { checkFunction, checkString } from '@coracle/raft-core/checks'

/** Returns metrics in the text format of Prometheus, as `metrics` of a database of tables does. */
export type MetricsSource = () => string | Promise<string>

/** Half the time for which Prometheus waits by default. */
const SOURCE_TIMEOUT_MS = 5_000

export class MetricsPage {
  readonly ofServer: EtcdMetrics = { ...etcdMetrics(), addOthers: (own) => this.#addSources(own) }
  readonly #sources = new Set<MetricsSource>()
  readonly #log: Log
  readonly #clock: Pick<Environment, 'every'>

  constructor(log: Log, clock: Pick<Environment, 'every'>) {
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

  /** A source that fails or hangs must not hide the others. */
  async #ask(source: MetricsSource): Promise<string> {
    try {
      const text = await this.#waitFor(source)
      checkString('its result', text)
      return text
    } catch (error) {
      const message = `a source of addMetrics is left out: ${String(error)}`
      this.#log({ level: 'warn', type: 'metrics-failed', message })
      return ''
    }
  }

  #waitFor(source: MetricsSource): Promise<string> {
    let cancel: () => void
    return new Promise<string>((resolve, reject) => {
      cancel = this.#clock.every(SOURCE_TIMEOUT_MS, () =>
        reject(new Error(`it has not answered in ${SOURCE_TIMEOUT_MS} ms`)),
      )
      Promise.resolve(source()).then(resolve, reject)
    }).finally(() => cancel())
  }
}
