import type { LogIndex } from '@coracle/raft-core'
import type { Batch, ChecksumEntry, Release } from '../state/entries.ts'
import type { Replicated } from '../state/interpreter.ts'
import { listPresent, type Session } from '../state/sessions.ts'

/** Finds the replayed functions whose source has changed since they first ran. */
export class ReplayedEdits {
  /** The changed commands, and `onTimer`. */
  readonly names: Set<string> = new Set()
  /** Whether a call to a changed command was acknowledged before the restart. */
  wasAcknowledged = false
  /** Whether the source of a replayed function already differed between members. */
  membersDisagreed = false
  readonly #release: Release
  /** IDs of the replayed batches that contain a changed command. */
  readonly #batches = new Set<string>()

  constructor(release: Release) {
    this.#release = release
  }

  ran(name: string, batch: Batch, caller: Session, { version, sessions }: Replicated): void {
    const findSource = (release: Release | undefined): string | undefined =>
      release?.code.get(version)?.commands.get(name)
    const source = findSource(caller.release)
    if (source !== findSource(this.#release)) {
      this.names.add(name)
      this.#batches.add(formatBatchId(batch.session, batch.sequence))
    }
    for (const { release } of listPresent(sessions))
      this.membersDisagreed ||= findSource(release) !== source
  }

  fired({ format, version, sessions }: Replicated): void {
    const own = this.#release.code.get(version)?.onTimer
    const known = listPresent(sessions).map(({ release }) => release?.code.get(version)?.onTimer)
    if (format === 1 || known.includes(own)) return
    this.names.add('onTimer')
    this.membersDisagreed ||= new Set(known).size > 1
  }

  acknowledged({ session, receipts = [] }: Batch | ChecksumEntry): void {
    for (let at = 0; at < receipts.length; at += 2)
      this.wasAcknowledged ||= this.#batches.has(formatBatchId(session, receipts[at] as number))
  }
}

function formatBatchId(session: LogIndex, sequence: number): string {
  return `${session}/${sequence}`
}
