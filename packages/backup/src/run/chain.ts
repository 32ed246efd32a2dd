/** The files that a restore of the latest state needs: the newest full backup and the change files after it. */
import type { Archive } from '../archive/archive.ts'
import type { ArchiveFile } from '../archive/names.ts'
import { sumBytes } from '../archive/timelines.ts'
import { damaged } from '../base/error.ts'

/**
 * Limits per verification pass. Size checks cost one request per 1,000 files; reads cost one
 * request per file.
 */
const LISTED_FILES = 2_000
const INHERITED_READS = { files: 200, bytes: 32 << 20 }
const ROUTINE_READS = { files: 10, bytes: 1 << 20 }

export interface ChainFiles {
  readonly full: ArchiveFile
  readonly changes: readonly ArchiveFile[]
  /** True if `full.bytes` is the verified size rather than just the size from a listing. */
  readonly isSizeKnown: boolean
}

/** Verification rejects with an error that satisfies `isUnreadable` if the chain is broken. */
export class Chain {
  readonly full: ArchiveFile
  changeBytes: number
  isSizeKnown: boolean
  readonly #archive: Archive
  readonly #changes: ArchiveFile[]
  /**
   * Number of files written by earlier agents. These files are read back sooner, because this agent
   * has no expected size to check them against.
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
    // Also read the file, because objects in cold storage still appear in listings.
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
      // Check that the preceding file exists. If it held only lease or auth changes, its loss would
      // not show as a gap in the revisions.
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

  /** Names sort by revision, and then by time. */
  #follows(name: string): boolean {
    return name > this.full.name
  }
}

function checkSize({ name, bytes }: ArchiveFile, found: number | undefined): void {
  if (found === undefined) throw damaged(name, 'is missing')
  if (found !== bytes) throw damaged(name, `has ${found} bytes instead of ${bytes}`)
}
