/** What the names of the files say about the history in an archive. */
import { setImmediate } from 'node:timers/promises'
import type { StoredFile } from '../store/store.ts'
import { type ArchiveFile, parseName, parseTime } from './names.ts'

/** The history of one cluster, until it is restored. It has at least one file. */
export interface Timeline {
  readonly name: string
  /** When it began, in milliseconds since 1970. */
  readonly began: number
  /** Both in the order in which they are replayed. */
  readonly fulls: readonly ArchiveFile[]
  readonly changes: readonly ArchiveFile[]
  /** The files that reach the least and the most far. */
  readonly first: ArchiveFile
  readonly last: ArchiveFile
}

export interface Listing {
  /** In the order in which they began. */
  readonly timelines: readonly Timeline[]
  /** The names that no runner gives. */
  readonly foreign: readonly string[]
}

/** A full backup, and the last file that an unbroken chain leads to from there. */
export interface Span {
  readonly first: ArchiveFile
  readonly last: ArchiveFile
}

/** Weeks of files are parsed beside a member that serves. */
const NAMES_PER_TURN = 2_000

export async function toListing(stored: readonly StoredFile[]): Promise<Listing> {
  const foreign: string[] = []
  const groups = new Map<string, ArchiveFile[]>()
  for (const [at, file] of stored.entries()) {
    if (at % NAMES_PER_TURN === 0) await setImmediate()
    const facts = parseName(file.name)
    if (facts === null) foreign.push(file.name)
    else if (groups.has(facts.timeline)) groups.get(facts.timeline)?.push({ ...file, ...facts })
    else groups.set(facts.timeline, [{ ...file, ...facts }])
  }
  const timelines = Array.from(groups, ([name, files]) => toTimeline(name, files))
  return {
    timelines: timelines.sort((a, b) => (a.name < b.name ? -1 : 1)),
    foreign: foreign.sort(),
  }
}

/** In order. Between two spans, revisions are lacking. */
export function findSpans({ fulls, changes }: Timeline): readonly Span[] {
  const spans: Span[] = []
  for (const first of fulls) {
    if (first.revision <= (spans.at(-1)?.last.revision ?? 0)) continue
    let last = first
    for (const file of changes)
      if (file.after <= last.revision && byReach(file, last) > 0) last = file
    spans.push({ first, last })
  }
  return spans
}

export function sumBytes(files: readonly StoredFile[]): number {
  return files.reduce((sum, { bytes }) => sum + bytes, 0)
}

function toTimeline(name: string, files: ArchiveFile[]): Timeline {
  files.sort(byReach)
  return {
    name,
    began: parseTime(name),
    fulls: files.filter(({ kind }) => kind === 'full'),
    changes: files.filter(({ kind }) => kind === 'changes').sort((a, b) => a.after - b.after),
    first: files[0] as ArchiveFile,
    last: files.at(-1) as ArchiveFile,
  }
}

function byReach(a: ArchiveFile, b: ArchiveFile): number {
  return a.revision - b.revision || a.time - b.time
}
