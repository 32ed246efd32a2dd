#!/usr/bin/env node
/** Tests continuous backup and restore under load and fault injection. */
import { parseArgs } from 'node:util'
import { coracle, etcd, startBucket } from '@coracle/tooling-processes'
import { runDamage } from './damage.ts'
import { runBackup } from './run.ts'

const USAGE = `Tests continuous backup of three-member Coracle and etcd clusters to SeaweedFS (requires \`weed\`
on the PATH). The workload includes leases and user changes. Faults include member crashes, backup
agent crashes and pauses, and bucket outages. Restores to random revisions must match the cluster.

A second phase deletes or truncates backup files, delays uploads, or adds a second cluster. After
the detection interval, a backup reported as "up to date" must match the cluster.

  pnpm chaos backup

  --seconds N    duration of load and fault injection per product (default: 120)
  --restores N   number of restores per product (default: 100)
  --rounds N     number of corrupt-and-restore rounds per product (default: 50)
  --seed N       seed for the fault sequence (default: random)
  --etcd FILE    etcd executable (default: etcd on the PATH)`

const { values } = parseArgs({
  options: {
    seconds: { type: 'string', default: '120' },
    restores: { type: 'string', default: '100' },
    rounds: { type: 'string', default: '50' },
    seed: { type: 'string', default: String(Date.now() % 1e6) },
    etcd: { type: 'string', default: 'etcd' },
    help: { type: 'boolean', default: false },
  },
})
const [seconds, restores, rounds, seed] = [
  Number(values.seconds),
  Number(values.restores),
  Number(values.rounds),
  Number(values.seed),
]
if (
  values.help ||
  ![seconds, restores, rounds, seed].every((each) => Number.isInteger(each) && each > 0)
) {
  console.log(USAGE)
  process.exit(values.help ? 0 : 2)
}
// Exit explicitly so that the exit handler kills child processes.
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(130))
await main()
process.exit(0)

async function main(): Promise<void> {
  console.log(`seed ${seed}`)
  await using bucket = await startBucket()
  for (const product of [coracle(), etcd(values.etcd)]) {
    console.log(`${product.name}: ${await runBackup(product, bucket, { seconds, restores, seed })}`)
    console.log(`${product.name}: ${await runDamage(product, bucket, { rounds, seed })}`)
  }
}
