import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'

/** Imitates a volume that holds only one directory, because mounting a real one needs privileges. */
export interface SmallVolume {
  /** Returns the fields of `statfs` that describe the free space. */
  space(): { blocks: number; bavail: number; bsize: number }
  /** Throws `ENOSPC` unless this many more bytes fit. */
  checkFits(bytes: number): void
}

export function smallVolume(location: string, capacityBytes: number): SmallVolume {
  // A storage may delete a file at any time.
  const sizeOf = (name: string): number =>
    statSync(join(location, name), { throwIfNoEntry: false })?.size ?? 0
  const freeBytes = (): number =>
    readdirSync(location).reduce((free, name) => free - sizeOf(name), capacityBytes)
  return {
    space: () => ({ blocks: capacityBytes, bavail: Math.max(0, freeBytes()), bsize: 1 }),
    checkFits(bytes) {
      if (bytes > freeBytes())
        throw Object.assign(new Error('no space left on device'), { code: 'ENOSPC' })
    },
  }
}
