/**
 * Argument validation for plain JavaScript callers. Each check throws a TypeError naming the
 * argument.
 */
import { checkMethods, checkObject, checkOptional } from '@coracle/raft-core/checks'
import type { WaitForSpace } from './full-disk.ts'

export function checkLocation(location: string): void {
  if (typeof location !== 'string' || location === '')
    throw new TypeError('location must be the path of a directory')
}

/** Validates the options shared by `fileStorage` and `fileStateFiles`. */
export function checkDirectoryOptions(options: {
  readonly location: string
  readonly fsync?: boolean | undefined
  readonly waitForSpace?: WaitForSpace | undefined
}): void {
  checkObject('options', options)
  checkOptional(options, { fsync: 'boolean' })
  const { location, waitForSpace } = options
  checkLocation(location)
  if (waitForSpace === undefined) return
  checkMethods('waitForSpace', waitForSpace, ['onFull'])
  checkMethods('waitForSpace.signal', waitForSpace.signal, ['addEventListener'])
}
