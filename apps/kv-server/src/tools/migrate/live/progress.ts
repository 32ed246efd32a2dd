/** Reports replication lag, as a status line on a terminal or as periodic log lines otherwise. */
import { fetchRevision, sleepOrThrow } from '@coracle/backup/internal'
import { statusLine } from '../../../base/terminal/status-line.ts'
import { say } from '../operator/say.ts'
import type { Cluster } from './cluster.ts'
import type { TargetFollower } from './follower.ts'

const TERMINAL_INTERVAL_MS = 250
const LOG_INTERVAL_MS = 5_000

export class Progress implements Disposable {
  readonly #line = statusLine(process.stderr)
  #lastProblem = { text: '', at: 0 }

  say(text: string): void {
    this.#line.clear()
    say(text)
  }

  /** Prints a retryable error. Repeated messages are rate-limited. */
  problem(text: string): void {
    const at = performance.now()
    if (text === this.#lastProblem.text && at - this.#lastProblem.at < LOG_INTERVAL_MS) return
    this.#lastProblem = { text, at }
    this.say(`${text}; trying again`)
  }

  async showLag(source: Cluster, follower: TargetFollower, signal: AbortSignal): Promise<never> {
    const { isTTY } = process.stderr
    await follower.reached(1, signal)
    for (;;) {
      const lag = Math.max(0, (await fetchRevision(source, signal)) - follower.revision)
      const text = `revision ${follower.revision}, ${lag} revisions behind`
      if (isTTY) this.#line.show(text)
      else say(text)
      await sleepOrThrow(isTTY ? TERMINAL_INTERVAL_MS : LOG_INTERVAL_MS, signal)
    }
  }

  [Symbol.dispose](): void {
    this.#line.clear()
  }
}
