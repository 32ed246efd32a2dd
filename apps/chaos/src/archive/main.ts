#!/usr/bin/env node
/** Tests continuous backup and restore under load and fault injection. */
import { parseArgs } from 'node:util'
import { coracle, etcd, startBucket } from '@coracle/tooling-processes'
import { runDamage } from './damage.ts'
import { runBackup } from './run.ts'

const USAGE = `Backs up three members of Coracle, and then of etcd, to SeaweedFS (\`weed\` on the PATH), under load with leases and
changes of users. Members and runners are killed, runners are paused, and the bucket fails. Restores to random
revisions must equal what the cluster held at those revisions.

Then each round deletes or truncates files, slows uploads, or adds a second cluster. After the detection interval,
a status of "up to date" must imply that a restore equals the cluster.

  pnpm chaos:backup

  --seconds 120     of load and faults, for each product
  --restores 100    for each product
  --rounds 50       of archive damage, each with a restore, for each product
  --seed N          repeats the order of the faults (default: random)
  --etcd FILE       the program (default: etcd on the PATH)`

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
