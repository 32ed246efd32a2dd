import type { Log, LogEvent } from '@coracle/cluster'

/** A lasting condition that needs an operator. */
export interface Alarm extends LogEvent {
  readonly type:
    | 'state-large'
    | 'state-invalid'
    | 'diverged'
    | 'migration-failed'
    | 'upgrade-waiting'
  /** After a replica has healed from `diverged`: returns a copy of the state that it gave up. */
  readonly readState?: () => unknown
}

const WARNINGS: readonly Alarm['type'][] = ['state-large', 'upgrade-waiting']

/** Logs an alarm when it is raised or its message changes, and when it ends. */
export class Alarms {
  #log: Log = () => {}
  readonly #raised = new Map<Alarm['type'], Alarm>()

  /** Called after the start: its replay raises the alarms of the past again, and ends them. */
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
      this.#log({ level: 'info', type: 'alarm-cleared', message: `the alarm ${type} has ended` })
  }
}
