import type { Log, LogEvent } from '@coracle/cluster'

/** A persistent condition that requires operator attention. */
export interface Alarm extends LogEvent {
  readonly type:
    | 'state-large'
    | 'state-invalid'
    | 'diverged'
    | 'migration-failed'
    | 'upgrade-waiting'
  /**
   * Returns a copy of the diverged state that was discarded during automatic repair. Present only
   * on a `diverged` alarm, once the repair is complete.
   */
  readonly readState?: () => unknown
}

const WARNINGS: readonly Alarm['type'][] = ['state-large', 'upgrade-waiting']

/** Tracks active alarms and logs every alarm change. */
export class Alarms {
  #log: Log = () => {}
  readonly #raised = new Map<Alarm['type'], Alarm>()

  /**
   * Enables alarm logging. Called after startup, to suppress transient alarms raised during Raft
   * log replay.
   */
  logTo(log: Log): void {
    this.#log = log
    for (const alarm of this.raised) log(alarm)
  }

  get raised(): readonly Alarm[] {
    return [...this.#raised.values()]
  }

  raise(type: Alarm['type'], message: string, more?: Pick<Alarm, 'readState'>): void {
    if (this.#raised.get(type)?.message === message) return
    const alarm: Alarm = {
      level: WARNINGS.includes(type) ? 'warn' : 'error',
      type,
      message,
      ...more,
    }
    this.#raised.set(type, alarm)
    this.#log(alarm)
  }

  clear(type: Alarm['type']): void {
    if (this.#raised.delete(type))
      this.#log({ level: 'info', type: 'alarm-cleared', message: `the alarm ${type} was cleared` })
  }
}
