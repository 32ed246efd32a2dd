/** Converts a disk to plain data and back. */
import type { Position } from '../../src/types.ts'
import { Disk } from './disk.ts'

export interface SavedDisk extends Pick<Disk, 'hardState' | 'owner' | 'snapshot' | 'entries'> {
  readonly compacted: Position
}

export function saveDisk(disk: Disk): SavedDisk {
  const { hardState, owner, snapshot, entries } = disk
  return { hardState, owner, snapshot, entries, compacted: disk.load().compacted }
}

export function loadDisk({ hardState, owner, snapshot, entries, compacted }: SavedDisk): Disk {
  const disk = Object.assign(new Disk(), { snapshot, owner })
  disk.append({ reset: compacted, entries, hardState })
  return disk
}
