import { finish, forEach, type IoTask, type Task } from '../../tasks/task.ts'
import type { StoredFile } from '../files/stored-file.ts'
import type { Segment } from './segment.ts'

/** Releases a pin. Idempotent. */
export type Unpin = () => void

interface Pin {
  segments: readonly Segment[]
  /** Those of their files that would be removed without it. */
  readonly files: Set<StoredFile>
}

/**
 * The segments that readers use. A pin names segments and not files, because a flush may still move
 * them. Their files are looked up only while some are obsolete, so most pins take constant time.
 */
export class Pins {
  readonly #pins = new Set<Pin>()
  readonly #obsolete: ReadonlySet<StoredFile>

  constructor(obsolete: ReadonlySet<StoredFile> = new Set()) {
    this.#obsolete = obsolete
  }

  /** Keeps these segments readable, and these files. The array must not change. */
  pin(segments: readonly Segment[], files: readonly StoredFile[] = []): Unpin {
    const pin: Pin = { segments, files: new Set(files) }
    for (const file of files) file.pin()
    this.#pins.add(pin)
    if (this.#obsolete.size > 0) finish(this.#pinFiles(pin))
    return () => {
      if (!this.#pins.delete(pin)) return
      for (const file of pin.files) file.unpin()
      // A call that is stalled keeps this function long after its result has expired.
      pin.segments = []
    }
  }

  /** Runs a task that reads these segments. */
  *during<Result>(segments: readonly Segment[], task: IoTask<Result>): IoTask<Result> {
    const unpin = this.pin(segments)
    try {
      return yield* task
    } finally {
      unpin()
    }
  }

  /** Call when files have become obsolete, before they are removed. */
  *pinObsolete(): Task<void> {
    for (const pin of Array.from(this.#pins)) yield* this.#pinFiles(pin)
  }

  #pinFiles(pin: Pin): Task<void> {
    return forEach(pin.segments, ({ records }) => {
      const file = records.findExtent(0)?.file
      if (file === undefined || !this.#obsolete.has(file)) return
      if (pin.files.has(file) || !this.#pins.has(pin)) return
      pin.files.add(file)
      file.pin()
    })
  }
}
