import { resolve } from 'node:path'
import { StorageError } from '@coracle/raft-core'
import { type FileStorage, fileStorage } from '@coracle/storage-file'
import type { DiskSpace } from '@coracle/storage-file/internal'
import { loggedDiskSpace } from '../data/disk-space.ts'
import { MemberData } from '../data/member-data.ts'
import type { ClusterOptions, MemberOptions, Settings } from '../options.ts'
import type { Lifetime } from './lifetime.ts'
import { WaitingLog } from './waiting-log.ts'

/**
 * Sets up disk-full handling, which blocks writes until space is available. Blocked writes are
 * cancelled at shutdown, because they would prevent the node from closing.
 */
export function openSpace(
  options: Pick<MemberOptions<unknown>, 'space'>,
  { log }: Settings,
  { signal }: Lifetime,
): DiskSpace {
  const { space = loggedDiskSpace(log) } = options
  signal.addEventListener('abort', () => space[Symbol.dispose]())
  return space
}

/**
 * Opens the storage, retrying while it is locked. During a restart, the previous process may still
 * hold the lock. `files` is null for a custom storage.
 */
export async function openData(
  { storage, location = '' }: Pick<ClusterOptions, 'storage' | 'location'>,
  settings: Settings,
  lifetime: Lifetime,
  options: { readonly waitForSpace: DiskSpace; readonly hasOwnThread: boolean },
): Promise<{ readonly data: MemberData; readonly files: FileStorage | null }> {
  if (storage !== undefined) return { data: await MemberData.load(storage), files: null }
  const { address, environment, lockTimeoutMs } = settings
  const deadline = environment.now() + lockTimeoutMs
  const waiting = new WaitingLog({ id: location, address }, settings)
  // Make the path absolute now, because the working directory may change between retries. An
  // invalid value is passed on unchanged for `fileStorage` to reject.
  const path = typeof location === 'string' && location !== '' ? resolve(location) : location
  const onError = ({ message }: Error): void =>
    settings.log({ level: 'warn', type: 'disk-fault', message })
  for (;;) {
    const files = fileStorage({ location: path, onError, ...options })
    try {
      const data = await MemberData.load(files)
      lifetime.own(files)
      return { data, files }
    } catch (error) {
      await files.close()
      const isLocked = error instanceof StorageError && error.code === 'LOCKED'
      if (!isLocked || environment.now() >= deadline) throw error
    }
    waiting.report('another process to release its directory')
    await lifetime.sleep(settings.node.tickMs)
  }
}
