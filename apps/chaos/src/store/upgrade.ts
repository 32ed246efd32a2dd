/** One step of a rolling upgrade or rollback of `startKvStore` members. Requires Linux. */
import { readFile, realpath } from 'node:fs/promises'
import { join } from 'node:path'
import { changeRelease, compactLogs } from '../faults.ts'
import { Violation } from '../report.ts'
import { until } from '../until.ts'
import type { StoreContext } from './faults.ts'
import type { InsertWorkload } from './inserts.ts'
import { currentProgram, type StoreMember } from './member.ts'

/** The minimum number of new inserts in the snapshot, and in the log after it. */
const INSERTS = 20

/**
 * The member starts from the snapshot and log that the other release wrote, and then installs a snapshot
 * from the leader. In the first step of each direction, the leader always runs the other release.
 */
export async function changeStoreRelease(
  member: StoreMember,
  program: string | undefined,
  inserts: InsertWorkload,
  context: StoreContext,
): Promise<void> {
  const isUpgrade = program === undefined
  await expectRelease(member, isUpgrade ? 'earlier' : 'current')
  await inserts.waitFor(INSERTS)
  await compactLogs([member])
  await inserts.waitFor(INSERTS)
  await changeRelease(member, program, context)
  await inserts.expectAllOn(member)
  await expectRelease(member, isUpgrade ? 'current' : 'earlier')
  await forceSnapshotTransfer(member, context)
}

/** Identifies the checkout whose packages the process has loaded, by the path of LevelDB's native addon. */
async function expectRelease(member: StoreMember, expected: 'current' | 'earlier'): Promise<void> {
  const ownModules = await realpath(join(currentProgram('store'), '../../../../node_modules'))
  const mappings = await readFile(`/proc/${member.process.pid}/maps`, 'utf8')
  const [addon] = /\/.*classic-level.*\.node$/m.exec(mappings) ?? []
  if (addon === undefined || addon.startsWith(ownModules) !== (expected === 'current'))
    throw new Violation(
      'members run the intended release',
      `${member.name} should run the ${expected} release, but loaded ${addon ?? 'no LevelDB addon'}`,
    )
}

async function forceSnapshotTransfer(
  member: StoreMember,
  { cluster, report }: StoreContext,
): Promise<void> {
  report.log(`${member.name} killed until the others have compacted their logs`)
  await member.kill()
  await compactLogs(cluster.members.filter((each) => each !== member))
  const before = member.installedSnapshots
  member.start()
  await until(
    `${member.name} has installed a snapshot`,
    async () => member.installedSnapshots > before,
  )
}
