/** Collects a run's event trace, counters and first violation. */

/** An invariant violation. Aborts the run. */
export class Violation extends Error {
  override readonly name = 'Violation'
  readonly rule: string

  constructor(rule: string, details: string) {
    super(details)
    this.rule = rule
  }
}

export interface Report {
  /** Aborts with the first {@link Violation}. */
  readonly signal: AbortSignal
  /** Appends a timestamped line to the trace. */
  log(line: string): void
  /** Reports a violation. Only the first violation is recorded. */
  violation(rule: string, details: string): void
  count(what: string, by?: number): void
  readonly counts: ReadonlyMap<string, number>
  /** The last lines of the trace. */
  readonly lines: readonly string[]
}

const KEPT_LINES = 60

export function newReport(): Report {
  const controller = new AbortController()
  const counts = new Map<string, number>()
  const lines: string[] = []
  const startedAt = performance.now()
  const log = (line: string): void => {
    const seconds = (performance.now() - startedAt) / 1000
    lines.push(`${seconds.toFixed(1).padStart(8)} s  ${line}`)
    if (lines.length > KEPT_LINES) lines.shift()
  }
  return {
    signal: controller.signal,
    log,
    violation(rule, details) {
      if (controller.signal.aborted) return
      log(`VIOLATED: ${rule}`)
      controller.abort(new Violation(rule, details))
    },
    count(what, by = 1) {
      counts.set(what, (counts.get(what) ?? 0) + by)
    },
    counts,
    lines,
  }
}
