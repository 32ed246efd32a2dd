import type { BackupInfo, BackupSource, RestoreOptions } from '@coracle/cluster'
import { BackupReader, closeFileStream, restoreSnapshot } from '@coracle/cluster/internal'
import { LocalState } from '../local/local-state.ts'
import { type Machine, Versions } from '../machine.ts'
import { resolveSettings } from '../options.ts'
import { describeRelease } from '../state/release.ts'

/**
 * Reads the state from a backup without a running cluster, and migrates the state to the version of
 * `machine`. Rejects with a RangeError if the backup is corrupt or is not a replica backup. Rejects
 * with `VERSION_MISSING` if `machine` does not support the backup's version.
 *
 * @example
 * const { state, index } = await readBackup(counter, createReadStream('counter.backup'))
 */
export async function readBackup<State extends object, Own>(
  machine: Machine<State, Own>,
  backup: BackupSource,
): Promise<BackupInfo & { readonly state: State }> {
  let local: LocalState
  try {
    const versions = new Versions(machine)
    const { settings } = resolveSettings({})
    local = new LocalState(versions, describeRelease(versions, settings), settings)
  } catch (error) {
    closeFileStream(backup)
    throw error
  }
  await using reader = new BackupReader(backup)
  const info = await reader.readInfo('replica')
  await local.restore(reader.readSnapshot())
  return { ...info, state: (await local.slicer.run(local.interpreter.view())) as State }
}

/**
 * Restores a backup into an empty directory, creating a new single-member cluster with a higher
 * Raft term. The other replicas must join the new cluster with empty data directories.
 *
 * Rejects with a RangeError if the backup is corrupt or is not a replica backup, and with
 * `WRONG_STORAGE` if the directory contains data. Nothing is restored in either case.
 *
 * @example
 * await restoreBackup(createReadStream('counter.backup'), { location: './data' })
 */
export async function restoreBackup(
  backup: BackupSource,
  options: RestoreOptions,
): Promise<BackupInfo> {
  await using reader = new BackupReader(backup)
  const info = await reader.readInfo('replica')
  await restoreSnapshot(info, reader.readSnapshot(), options)
  return info
}
