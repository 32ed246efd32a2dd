import { finish, forEach, type IoTask, type Task } from '../../tasks/task.ts'
import type { StoredFile } from '../files/stored-file.ts'
import type { Segment } from './segment.ts'

/** Releases a pin. Idempotent. */
export type Unpin = () => void

interface Pin {
  segments: readonly Segment[]
  /** Files that this pin protects from deletion. */
  readonly files: Set<StoredFile>
}

/**
 * Prevents files from being deleted while readers use them.
 *
 * Readers pin segments rather than files, because a flush can move a segment to another file.
 * Pinning is usually O(1): pinned segments are mapped to their files only when there are files to
 * delete.
 */
export class Pins {
  readonly #pins = new Set<Pin>()
  readonly #obsolete: ReadonlySet<StoredFile>

  constructor(obsolete: ReadonlySet<StoredFile> = new Set()) {
    this.#obsolete = obsolete
  }

  /** Pins segments and files to keep them readable. `segments` must not be modified. */
  pin(segments: readonly Segment[], files: readonly StoredFile[] = []): Unpin {
    const pin: Pin = { segments, files: new Set(files) }
    for (const file of files) file.pin()
    this.#pins.add(pin)
    if (this.#obsolete.size > 0) finish(this.#pinFiles(pin))
    return () => {
      if (!this.#pins.delete(pin)) return
      for (const file of pin.files) file.unpin()
      // Drop the segment references to free memory. A stalled request can retain this closure for a
      // long time.
      pin.segments = []
    }
  }

  /** Runs a task with `segments` pinned. */
  *during<Result>(segments: readonly Segment[], task: IoTask<Result>): IoTask<Result> {
    const unpin = this.pin(segments)
    try {
      return yield* task
    } finally {
      unpin()
    }
  }

  /**
   * Pins every obsolete file that contains a pinned segment. Must be called before obsolete files
   * are deleted.
   */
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
