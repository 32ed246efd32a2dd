/** Options that select an archive and a restore point. */
import { checkInteger, checkOptional, checkSignal, wrongType } from '@coracle/raft-core/checks'
import type { FileMetadata } from '../archive/names.ts'
import { type ArchiveOptions, checkArchiveOptions } from '../archive/open.ts'
import type { Moment } from '../base/error.ts'

export interface SourceOptions extends ArchiveOptions {
  /** A directory, or `s3://BUCKET/PREFIX`. */
  readonly from: string
  /** Aborts the operation. */
  readonly signal?: AbortSignal | undefined
  /**
   * Called at the start of each phase, with the phase's name and total size. It must return a
   * function, which is called with the size of each processed chunk.
   */
  readonly progress?: ((what: string, totalBytes: number) => (bytes: number) => void) | undefined
}

/** Selects a restore point. Defaults to the latest state if neither `at` nor `revision` is set. */
export interface MomentOptions extends SourceOptions {
  /** Restores all writes that the backup agent had observed by this time. */
  readonly at?: Date | undefined
  readonly revision?: number | undefined
  /** The timeline to restore from. Required only if several timelines contain the restore point. */
  readonly timeline?: string | undefined
}

/** Inclusive revision and time limits for a restore. Infinity means no limit. */
export type Target = Pick<FileMetadata, 'revision' | 'time'>

/** Throws a TypeError or RangeError for invalid options. */
export function checkSource(options: SourceOptions, others: readonly string[] = []): void {
  checkArchiveOptions(options, ['from', 'signal', 'progress', ...others])
  checkOptional(options, { progress: 'function' })
  checkSignal('signal', options.signal)
}

/** Throws a TypeError or RangeError for invalid options. */
export function resolveTarget(options: MomentOptions): Target {
  checkSource(options, ['at', 'revision', 'timeline'])
  checkOptional(options, { timeline: 'string' })
  const { at, revision } = options
  if (at !== undefined && revision !== undefined)
    throw new TypeError('at and revision are mutually exclusive')
  if (revision !== undefined) checkInteger('revision', revision, 1)
  if (at !== undefined && typeof at?.getTime !== 'function') throw wrongType('at', 'a Date', at)
  const time = at?.getTime() ?? Infinity
  if (Number.isNaN(time)) throw new RangeError('at is an invalid Date')
  return { revision: revision ?? Infinity, time }
}

export function toMoment({
  timeline,
  revision,
  time,
}: Omit<FileMetadata, 'kind' | 'after'>): Moment {
  return { timeline, revision, time: new Date(time) }
}
