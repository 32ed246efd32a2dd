/** Test helpers that run watchers on a manually controlled event loop and record their events. */
import type {
  KvStateMachine,
  WatchBatch,
  Watcher,
  WatchEvent,
  WatchRequest,
  WatchStream,
} from '../src/index.ts'
import { bytes, text } from './requests.ts'

export interface WatchRecord {
  readonly watcher: Watcher
  readonly batches: readonly WatchBatch[]
  /** If compaction cancelled the watcher, the compacted revision. Otherwise null. */
  readonly compacted: number | null
  /** Events formatted as `revision key=value` or `revision -key`, plus `(was value)` for prevKv. */
  readonly events: readonly string[]
}

/** A scheduler that the test advances manually. */
export class ManualScheduler {
  readonly #waiting: (() => void)[] = []
  readonly schedule = (turn: () => void): void => void this.#waiting.push(turn)

  get waiting(): number {
    return this.#waiting.length
  }

  /** Runs the next scheduled callback, if any. */
  take(): boolean {
    const turn = this.#waiting.shift()
    turn?.()
    return turn !== undefined
  }

  takeAll(): void {
    while (this.take());
  }
}

export function watchRequest(
  key: string,
  rangeEnd: string = '',
  options: Partial<WatchRequest> = {},
): WatchRequest {
  return {
    key: bytes(key),
    rangeEnd: bytes(rangeEnd),
    startRevision: 0,
    prevKv: false,
    noPut: false,
    noDelete: false,
    ...options,
  }
}

/**
 * Starts a watcher and records its events. The `onEvents` callback may pause or resume the stream.
 */
export function watch(
  stream: WatchStream,
  request: WatchRequest,
  onEvents: (batch: WatchBatch) => void = () => {},
): WatchRecord {
  const batches: WatchBatch[] = []
  const events: string[] = []
  let compacted: number | null = null
  const watcher = stream.watch(request, {
    events(batch) {
      batches.push(batch)
      events.push(...batch.events.map(shown))
      onEvents(batch)
    },
    compacted(revision) {
      compacted = revision
    },
  })
  return {
    watcher,
    batches,
    events,
    get compacted() {
      return compacted
    },
  }
}

export function shown({ type, kv, prevKv }: WatchEvent): string {
  const was = prevKv === null ? '' : ` (was ${text(prevKv.value)})`
  const change = type === 'put' ? `${text(kv.key)}=${text(kv.value)}` : `-${text(kv.key)}`
  return `${kv.modRevision} ${change}${was}`
}

/** Opens a watch stream on a manual scheduler. */
export function opened(
  machine: KvStateMachine,
  turns: ManualScheduler = new ManualScheduler(),
): { stream: WatchStream; turns: ManualScheduler } {
  return { stream: machine.watchStream({ schedule: turns.schedule }), turns }
}
