/**
 * Formats and parses file names, which are part of the archive format. A name includes the file's
 * revision range and timestamp, so a restore can select files without opening them.
 */
import type { StoredFile } from '../store/store.ts'

export interface FileMetadata {
  readonly timeline: string
  readonly kind: 'full' | 'changes'
  /**
   * The revision just before the first change in the file. For a full backup, this is the
   * snapshot's revision.
   */
  readonly after: number
  /**
   * The last revision in the file. If the file has only lease or auth changes, this equals the
   * `after` field.
   */
  readonly revision: number
  /** Timestamp of the last record, in Unix milliseconds. */
  readonly time: number
}

export interface ArchiveFile extends FileMetadata, StoredFile {}

const NAME =
  /^(\d{8}T\d{9}Z-[\da-f]{8})\/(\d{16})-(\d{8}T\d{9}Z)(?:\.full|-after-(\d{16})\.changes)$/

/** A standby agent writes this file to check that it has write access to the archive. */
export const PROBE_NAME = '.probe'

export function heartbeatName(timeline: string): string {
  return `${timeline}/.heartbeat`
}

export function sharedMarkerName(timeline: string): string {
  return `${timeline}/.shared`
}

export function isTimelineDirectory(name: string): boolean {
  return /^\d{8}T\d{9}Z-[\da-f]{8}\/$/.test(name)
}

export function formatTimeline(time: number, randomHex: string): string {
  return `${formatTime(time)}-${randomHex}`
}

export function formatName({ timeline, kind, after, revision, time }: FileMetadata): string {
  const end = kind === 'full' ? '.full' : `-after-${pad(after)}.changes`
  return `${nameBefore(timeline, revision)}-${formatTime(time)}${end}`
}

/**
 * Returns the name prefix of the files whose last revision is `revision`. A listing that starts at
 * this prefix skips all older files.
 */
export function nameBefore(timeline: string, revision: number): string {
  return `${timeline}/${pad(revision)}`
}

/** Returns null if the name does not follow the naming scheme. */
export function parseName(name: string): FileMetadata | null {
  const [, timeline, revision, time = '', after] = NAME.exec(name) ?? []
  if (timeline === undefined || Number.isNaN(parseTime(time) + parseTime(timeline))) return null
  return {
    timeline,
    kind: after === undefined ? 'full' : 'changes',
    after: Number(after ?? revision),
    revision: Number(revision),
    time: parseTime(time),
  }
}

/** Parses the timestamp at the start of the string. Returns NaN if it is invalid. */
export function parseTime(text: string): number {
  return Date.parse(text.replace(/(....)(..)(..T..)(..)(..)(...).*/, '$1-$2-$3:$4:$5.$6Z'))
}

function pad(revision: number): string {
  return String(revision).padStart(16, '0')
}

function formatTime(time: number): string {
  return new Date(time).toISOString().replaceAll(/[-:.]/g, '')
}
