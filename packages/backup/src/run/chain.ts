/**
 * A backup chain consists of the newest full backup and all later change files. These files are
 * needed to restore the latest state.
 */
import type { Archive } from '../archive/archive.ts'
import type { ArchiveFile } from '../archive/names.ts'
import { sumBytes } from '../archive/timelines.ts'
import { damaged } from '../base/error.ts'

/**
 * Maximum number of file sizes to check per verification pass. Size checks are much cheaper than
 * reads, because one list request returns 1,000 sizes.
 */
const LISTED_FILES = 2_000
const INHERITED_READS = { files: 200, bytes: 32 << 20 }
const ROUTINE_READS = { files: 10, bytes: 1 << 20 }

export interface ChainFiles {
  readonly full: ArchiveFile
  readonly changes: readonly ArchiveFile[]
  /**
   * Whether the full backup's size is known to be correct. If false, the file may be truncated and
   * must be read completely to verify it.
   */
  readonly isSizeKnown: boolean
}

/**
 * Tracks and verifies the files needed to restore the latest state. The `verify` methods reject if
 * a file is missing or unreadable.
 */
export class Chain {
  readonly full: ArchiveFile
  changeBytes: number
  isSizeKnown: boolean
  readonly #archive: Archive
  readonly #changes: ArchiveFile[]
  /**
   * Number of change files that were written by previous agents. Their original sizes are unknown,
   * so only reading them can detect truncation. They are therefore read in larger batches.
   */
  #inherited: number
  #nextListed = 0
  #nextRead = 0

  constructor(archive: Archive, { full, changes, isSizeKnown }: ChainFiles) {
    this.#archive = archive
    this.full = full
    this.isSizeKnown = isSizeKnown
    this.#changes = changes.filter((file) => this.#follows(file.name))
    this.#inherited = this.#changes.length
    this.changeBytes = sumBytes(this.#changes)
  }

  add(file: ArchiveFile): void {
    if (!this.#follows(file.name)) return
    this.#changes.push(file)
    this.changeBytes += file.bytes
  }

  async verifyFull(signal: AbortSignal): Promise<void> {
    const { name } = this.full
    checkSize(this.full, await this.#archive.sizeOf(name, signal))
    // A size check is not enough. A file in cold storage is listed normally but cannot be read.
    if (this.isSizeKnown) await this.#archive.readHeader(name, signal)
    else await this.#archive.verify(name, signal)
    this.isSizeKnown = true
  }

  /** Verifies the next batch of change files, continuing from the previous call. */
  async verifyChanges(signal: AbortSignal): Promise<void> {
    await this.#compareSizes(signal)
    if (this.#nextRead >= this.#inherited) this.#inherited = 0
    if (this.#nextRead >= this.#changes.length) this.#nextRead = 0
    const limit = this.#inherited > 0 ? INHERITED_READS : ROUTINE_READS
    let bytes = 0
    for (const file of this.#changes.slice(this.#nextRead, this.#nextRead + limit.files)) {
      const { previous } = await this.#archive.verify(file.name, signal)
      // Check that the preceding file exists. Looking for gaps in the revisions is not enough,
      // because a file with only lease or auth changes contains no revisions.
      if (previous !== null && this.#isLost(previous)) throw damaged(previous, 'is missing')
      this.#nextRead++
      bytes += file.bytes
      if (bytes >= limit.bytes) return
    }
  }

  async #compareSizes(signal: AbortSignal): Promise<void> {
    const end = this.#nextListed + LISTED_FILES
    const files = this.#changes.slice(this.#nextListed, end)
    const next = end < this.#changes.length ? end : 0
    const [first, last] = [files[0], files.at(-1)]
    if (first === undefined || last === undefined) return
    const sizes = new Map<string, number>()
    const range = { fromRevision: first.revision, signal }
    for await (const { name, revision, bytes } of this.#archive.listFiles(first.timeline, range)) {
      if (revision > last.revision) break
      sizes.set(name, bytes)
    }
    for (const file of files) checkSize(file, sizes.get(file.name))
    this.#nextListed = next
  }

  #isLost(name: string): boolean {
    return this.#follows(name) && !this.#changes.some((file) => file.name === name)
  }

  /** Whether the file is newer than the full backup. File names sort by revision, then by time. */
  #follows(name: string): boolean {
    return name > this.full.name
  }
}

function checkSize({ name, bytes }: ArchiveFile, found: number | undefined): void {
  if (found === undefined) throw damaged(name, 'is missing')
  if (found !== bytes) throw damaged(name, `has ${found} bytes instead of ${bytes}`)
}
