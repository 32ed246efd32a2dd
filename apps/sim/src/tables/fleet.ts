/**
 * Simulated application processes for testing features that the serializability checker does not
 * model. They use a separate database.
 */
import { database, type Definitions, type OpenDatabase } from '@coracle/tables'
import { VirtualLink } from '@coracle/test-fixtures/tables'
import type { Parts } from './service.ts'

export const FLEET_PREFIX = 'fleet/'

export interface Process<Tables extends Definitions> {
  readonly db: OpenDatabase<Tables>
  readonly link: VirtualLink
}

/** Starts one process per configured network latency, with fault injection enabled. */
export async function startFleet<Tables extends Definitions>(
  { world, cluster }: Parts,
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

/** Verifies the indexes against the rows, then closes the surviving processes. */
export async function stopFleet<Tables extends Definitions>(
  { world }: Parts,
  fleet: readonly Process<Tables>[],
  indexes: readonly string[],
): Promise<void> {
  const living = fleet.filter(({ link }) => link.isAlive)
  for (const { link } of living) link.faults = 0
  for (const index of indexes) {
    const report = await world.random.pick(living).db.checkIndex(index)
    if (report.missing + report.stale > 0)
      world.violated('indexes agree with rows', `${index} has ${JSON.stringify(report)}`)
  }
  await Promise.all(living.map(({ db }) => db.close()))
}
