import { randomBytes } from 'node:crypto'
import { readFile, rm } from 'node:fs/promises'
import { restoreEmbedded } from '@coracle/embedded'
import { expectEqual, list } from './load/listing.ts'
import type { Member } from './member.ts'
import type { Report } from './report.ts'
import { until } from './until.ts'

const VALUES = 100
const VALUE_BYTES = 100_000

/** Backs up an idle cluster through `source`, wipes every member, and restores the backup. */
export async function restoreCluster(
  members: readonly Member[],
  source: Member,
  report: Report,
): Promise<void> {
  const options = { timeoutMs: 60_000 }
  const location = source.plan.dataDir
  for (let key = 0; key < VALUES; key++)
    await until('a value is written', () =>
      source.client.put(`restored/${key}`, randomBytes(VALUE_BYTES)),
    )
  const expected = await list(source.client, '', options)
  source.process.kill('SIGUSR2')
  const backup = await until('the backup is written', () => readFile(`${location}.backup`))
  for (const member of members) {
    await member.kill()
    await rm(member.plan.dataDir, { recursive: true })
  }
  await restoreEmbedded(backup, { location })
  for (const member of members) member.start()
  for (const { name, client } of members) {
    const found = await until(`${name} serves the restored keys`, () => list(client, '', options))
    expectEqual('a restored cluster is complete', { expected, found })
  }
  report.count('clusters restored completely')
}
