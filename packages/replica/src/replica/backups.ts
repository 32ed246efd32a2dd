import {
  type BackupInfo,
  BackupReader,
  type BackupSource,
  type RestoreOptions,
  restoreSnapshot,
} from '@coracle/cluster'
import { LocalState } from '../local/local-state.ts'
import { type Machine, Versions } from '../machine.ts'
import { resolveSettings } from '../options.ts'
import { describeRelease } from '../state/release.ts'

/**
 * The state in a backup, without a cluster, migrated to the version of `machine`. Rejects with a
 * RangeError if the backup is damaged or not that of a replica, and with `VERSION_MISSING` if the
 * machine lacks its version.
 *
 * @example
 * const { state, index } = await readBackup(counter, createReadStream('counter.backup'))
 */
export async function readBackup<State extends object, Own>(
  machine: Machine<State, Own>,
  backup: BackupSource,
): Promise<BackupInfo & { readonly state: State }> {
  const versions = new Versions(machine)
  const { settings } = resolveSettings({})
  const local = new LocalState(versions, describeRelease(versions, settings), settings)
  await using reader = new BackupReader(backup)
  const info = await reader.readInfo('replica')
  await local.restore(reader.readSnapshot())
  return { ...info, state: (await local.slices.run(local.interpreter.view())) as State }
}

/**
 * Makes an empty directory the only replica of a new cluster, with the state of a backup and a higher
 * term. Start the others empty: they join it.
 *
 * Rejects with a RangeError if the backup is damaged or not that of a replica, and with `WRONG_STORAGE`
 * if the directory has data. It restores nothing then.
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
