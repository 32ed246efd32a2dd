/**
 * Starts and stops application processes for the row expiry, migration and schedule scenarios.
 * These scenarios run in a separate database that is not checked for serializability.
 */
import { database, type Definitions, type OpenDatabase } from '@coracle/tables'
import { VirtualLink } from '@coracle/test-fixtures/tables'
import type { Dependencies } from './service.ts'

export const FLEET_PREFIX = 'fleet/'

export interface Process<Tables extends Definitions> {
  readonly db: OpenDatabase<Tables>
  readonly link: VirtualLink
}

/** Starts one application process for each entry in `plan.delaysMs`, and enables network faults. */
export async function startFleet<Tables extends Definitions>(
  { world, cluster }: Dependencies,
  tables: Tables,
): Promise<Process<Tables>[]> {
  const { delaysMs, faults, maxTxnOps } = world.plan
  const onError = ({ message }: Error): void => {
    if (!message.includes('does not answer')) world.violated('no unexpected error', message)
  }
  const fleet = delaysMs.map((delayMs) => {
    const link = new VirtualLink(world, cluster, delayMs)
    const options = { prefix: FLEET_PREFIX, tables, limits: { maxTxnOps }, onError }
    return { db: database(link.client, options), link }
  })
  await Promise.all(fleet.map(({ db }) => db.ready()))
  for (const { link } of fleet) link.faults = faults
  return fleet
}

/**
 * Verifies the secondary indexes against the table rows, then shuts down the remaining processes.
 */
export async function stopFleet<Tables extends Definitions>(
  { world }: Dependencies,
  fleet: readonly Process<Tables>[],
  indexes: readonly string[],
): Promise<void> {
  const alive = fleet.filter(({ link }) => link.isAlive)
  for (const { link } of alive) link.faults = 0
  for (const index of indexes) {
    const report = await world.random.pick(alive).db.checkIndex(index)
    if (report.missing + report.stale > 0)
      world.violated('indexes agree with rows', `${index} has ${JSON.stringify(report)}`)
  }
  await Promise.all(alive.map(({ db }) => db.close()))
}
