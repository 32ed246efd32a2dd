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
   * Returns a copy of the state that this replica had before it was repaired. Only a `diverged`
   * alarm has this function, and only after the repair.
   */
  readonly readState?: () => unknown
}

const WARNINGS: readonly Alarm['type'][] = ['state-large', 'upgrade-waiting']

/** Tracks alarms, and logs when they are raised, updated or cleared. */
export class Alarms {
  #log: Log = () => {}
  readonly #raised = new Map<Alarm['type'], Alarm>()

  /**
   * Enables logging. Called after startup, so that old alarms raised during log replay are not
   * logged.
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
