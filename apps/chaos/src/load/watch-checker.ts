/**
 * Checks that all watchers receive every acknowledged write exactly once and in order. The first
 * delivery of each revision is the reference for the other watchers.
 */
import type { Report } from '../report.ts'

export interface WatchChecker {
  /** Adds a watcher, which must receive every change from now on. */
  subscribe(name: string): Subscription
  /** Records an acknowledged write that all watchers must receive. */
  acknowledged(revision: number, key: string, value: string): void
  /** The last revision that every watcher has received. */
  readonly receivedByAll: number
}

/** The progress of one watcher. */
export interface Subscription {
  /** The last revision received. */
  readonly revision: number
  receive(revision: number, changes: string): void
}

/** Must exceed the number of revisions that can be created while a response is in flight. */
const KEPT_REVISIONS = 20_000

const RULE = 'watches deliver every change once, in order'

export function newWatchChecker(report: Report): WatchChecker {
  /** Changes by revision, in ascending order: a Map keeps the order of insertion. */
  const changesAt = new Map<number, string>()
  /** The revisions in `changesAt`, starting from the slowest watcher's position. */
  let revisions: number[] = []
  const listeners: { name: string; revision: number; place: number }[] = []
  const awaited = new Map<number, string>()
  const valuesAt = new Map<string, number>()
  let last = 0

  const record = (revision: number, changes: string): void => {
    changesAt.set(revision, changes)
    revisions.push(revision)
    last = revision
    report.count('changes received by watchers')
    // Written values are unique, so a repeated value indicates a duplicate write.
    const twice = changes.startsWith('put ') ? valuesAt.get(changes) : undefined
    if (twice !== undefined)
      report.violation('no duplicate write', `${changes}, at revisions ${twice} and ${revision}`)
    valuesAt.set(changes, revision)
    for (const map of [changesAt, valuesAt])
      if (map.size > KEPT_REVISIONS) map.delete(map.keys().next().value as never)
    for (const [at, wanted] of awaited)
      if (at <= revision) {
        awaited.delete(at)
        compare(at, wanted)
      }
  }
  const compare = (revision: number, wanted: string): void => {
    const received = changesAt.get(revision)
    if (received !== wanted)
      report.violation(
        RULE,
        `revision ${revision} was acknowledged as "${wanted}", but watchers received ${received ?? 'nothing'}`,
      )
  }
  const trim = (): void => {
    const place = Math.min(...listeners.map((each) => each.place))
    if (place < 1_000) return
    revisions = revisions.slice(place)
    for (const each of listeners) each.place -= place
  }
  return {
    subscribe(name) {
      const listener = { name, revision: last, place: revisions.length }
      listeners.push(listener)
      return {
        get revision() {
          return listener.revision
        },
        receive(revision, changes) {
          const expected = revisions[listener.place]
          if (revision <= listener.revision)
            report.violation(RULE, `${name} received ${revision} after ${listener.revision}`)
          else if (expected === undefined) record(revision, changes)
          else if (expected !== revision || changesAt.get(expected) !== changes)
            report.violation(
              RULE,
              `${name} received revision ${revision} (${changes}), but others received ${expected} (${changesAt.get(expected)})`,
            )
          listener.revision = revision
          listener.place += 1
          trim()
        },
      }
    },
    acknowledged(revision, key, value) {
      const change = `put ${key} ${value}`
      if (revision > last) awaited.set(revision, change)
      else if (revision >= (changesAt.keys().next().value ?? 0)) compare(revision, change)
    },
    get receivedByAll() {
      return Math.min(...listeners.map(({ revision }) => revision))
    },
  }
}
