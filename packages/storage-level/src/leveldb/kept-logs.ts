/**
 * If LevelDB cannot read a write-ahead log while it opens a database, it ignores the error and deletes the
 * log. classic-level has no option to prevent that. Each log therefore has a second name until its writes
 * are found in the open database, and is put back otherwise.
 *
 * Replaying the newest logs again is harmless as long as nothing was written after them. The logs are kept
 * and put back from the newest to the oldest, and discarded in the opposite order, so that a crash never
 * leaves an older log without the newer ones. Releases before 0.11 ignore these files.
 */
import { link, readFile, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isDiskLow } from '@coracle/raft-core/internal'
import type { Engine } from '../engine.ts'
import { type FileSystem, fileSystemAt } from '../file-system.ts'
import { logName, logNumbers } from '../journal.ts'
import { changesIn, lastSequenceOf, writesIn } from '../leveldb-log.ts'
import { readCurrentManifest } from '../manifest.ts'

/** Followed by the number of the manifest that the open creates, and the position of the log. */
export const KEPT_PREFIX = '.kept-log-'
const PARTIAL_COPY = `${KEPT_PREFIX}partial`
/** The distance from the current log's number to those of the logs that are put back. */
const NUMBER_GAP = 1_000

export class KeptLogs {
  readonly #location: string
  readonly #files: FileSystem
  readonly #fsync: boolean
  /** From the oldest to the newest. */
  readonly #logs: Uint8Array[] = []
  /** The logs that are kept only in memory, by name, from the newest to the oldest. */
  readonly #unsaved = new Map<string, Uint8Array>()
  #sequenceBefore = 0

  constructor(location: string, fsync: boolean) {
    this.#location = location
    this.#files = fileSystemAt(location)
    this.#fsync = fsync
  }

  /** Call this before LevelDB opens the database. */
  async keep(): Promise<void> {
    const manifest = await readCurrentManifest(this.#location)
    if (manifest === null) return
    this.#sequenceBefore = manifest.lastSequence
    const numbers = logNumbers(await this.#files.list()).filter((each) => each >= manifest.oldest)
    for (const [position, number] of [...numbers.entries()].reverse()) {
      const log = join(this.#location, logName(number))
      const bytes = await readFile(log)
      if (bytes.length === 0) continue
      const name = `${KEPT_PREFIX}${manifest.nextFile}-${position}`
      // File systems without hard links report many different errors.
      await link(log, join(this.#location, name)).catch(() => this.#copyIfItFits(name, bytes))
      await this.#sync()
      this.#logs.unshift(bytes)
    }
  }

  /** Whether the database that was just opened has every write of the kept logs. */
  async areRecovered(engine: Pick<Engine, 'get'>): Promise<boolean> {
    const logs = this.#logs.map((bytes) => [...writesIn(bytes)])
    const last = logs.flat().at(-1)
    if (last === undefined) return true
    const manifest = await readCurrentManifest(this.#location)
    if (manifest === null || manifest.lastSequence < lastSequenceOf(last)) return false
    // The sequence number proves nothing if a compaction had recorded it before. Nor does it for an
    // older log, because LevelDB continues with the next log after an error.
    const isProven = logs.length === 1 && this.#sequenceBefore < lastSequenceOf(last)
    return isProven || (await hasChanges(engine, logs.flat()))
  }

  /** Makes the next open replay the kept logs, unless they are outdated. */
  async putBack(): Promise<void> {
    for (const [name, bytes] of this.#unsaved) await this.#writeCopy(name, bytes)
    const manifest = await readCurrentManifest(this.#location)
    if (manifest !== null && !manifest.hasFlushed && (await this.#areLogsEmpty(manifest.oldest))) {
      for (const name of (await this.#list()).reverse()) {
        if (!name.startsWith(`${KEPT_PREFIX}${manifest.number}-`)) continue
        await this.#files.rename(name, logName(manifest.oldest + NUMBER_GAP + positionOf(name)))
        await this.#sync()
      }
    }
    await this.discard()
  }

  async discard(): Promise<void> {
    for (const name of await this.#list()) {
      await this.#files.remove(name)
      await this.#sync()
    }
  }

  /** Ignores the logs that were already put back. */
  async #areLogsEmpty(oldest: number): Promise<boolean> {
    for (const number of logNumbers(await this.#files.list())) {
      if (number < oldest || number >= oldest + NUMBER_GAP) continue
      if ((await stat(join(this.#location, logName(number)))).size > 0) return false
    }
    return true
  }

  async #list(): Promise<string[]> {
    const names = (await this.#files.list()).filter((name) => name.startsWith(KEPT_PREFIX))
    return names.sort((a, b) => positionOf(a) - positionOf(b))
  }

  /** A copy must not take the space for the tables that LevelDB makes of the logs. */
  async #copyIfItFits(name: string, bytes: Uint8Array): Promise<void> {
    const space = await this.#files.space()
    if (this.#unsaved.size > 0 || (space !== null && isDiskLow(space)))
      this.#unsaved.set(name, bytes)
    else await this.#writeCopy(name, bytes)
  }

  async #writeCopy(name: string, bytes: Uint8Array): Promise<void> {
    await writeFile(join(this.#location, PARTIAL_COPY), bytes, { flush: this.#fsync })
    await this.#files.rename(PARTIAL_COPY, name)
  }

  async #sync(): Promise<void> {
    if (this.#fsync) await this.#files.sync()
  }
}

function positionOf(name: string): number {
  return Number(/\d*$/.exec(name))
}

/** Whether each key has the value that the last of the writes gave it. */
async function hasChanges(
  engine: Pick<Engine, 'get'>,
  writes: readonly Uint8Array[],
): Promise<boolean> {
  const changes = writes.flatMap((write) => [...changesIn(write)])
  const latest = new Map(changes.map((change) => [Buffer.from(change.key).toString('hex'), change]))
  const remaining = [...latest.values()]
  while (remaining.length > 0) {
    const matches = remaining.splice(-1_000).map(async ({ key, value }) => {
      const found = await engine.get(key)
      return found && value ? Buffer.compare(found, value) === 0 : found === value
    })
    if ((await Promise.all(matches)).includes(false)) return false
  }
  return true
}
