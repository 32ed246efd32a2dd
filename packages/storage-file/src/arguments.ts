/** Checks for callers in plain JavaScript. Each throws a TypeError that names the argument. */
import { checkMethods, checkObject, checkOptional } from '@coracle/raft-core/checks'
import type { WaitForSpace } from './full-disk.ts'

export function checkLocation(location: string): void {
  if (typeof location !== 'string' || location === '')
    throw new TypeError('location must be the path of a directory')
}

/** The options that a storage and state files share. */
export function checkDirectoryOptions(options: {
  readonly location: string
  readonly fsync?: boolean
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
