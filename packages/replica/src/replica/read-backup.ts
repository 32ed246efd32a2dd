import { type BackupInfo, type BackupSource, readBackup as readInto } from '@coracle/cluster'
import { LocalState } from '../local/local-state.ts'
import { type Machine, Versions } from '../machine.ts'
import { resolveSettings } from '../options.ts'
import { describeRelease } from '../state/release.ts'

/**
 * The state in a backup, without a cluster, migrated to the version of `machine`. Rejects with a
 * RangeError if the backup is damaged, and with `VERSION_MISSING` if the machine lacks its version.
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
  const info = await readInto(backup, local)
  return { ...info, state: (await local.slices.run(local.interpreter.view())) as State }
}
