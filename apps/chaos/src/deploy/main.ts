/**
 * Runs random deployment scenarios on a replicated service:
 * `pnpm chaos deploy --runs 30 --seed 1 --port 21000 [--worker-thread]`.
 */
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { randomFrom } from '../random.ts'
import { deploy, DEPLOYMENTS, found } from './deployments.ts'
import { Fleet } from './fleet.ts'

const { values } = parseArgs({
  options: {
    runs: { type: 'string', default: '30' },
    seed: { type: 'string', default: '1' },
    port: { type: 'string', default: '21000' },
    'worker-thread': { type: 'boolean', default: false },
  },
})
const [runs = 0, seed = 0, firstPort = 0] = [values.runs, values.seed, values.port].map((text) => {
  if (!/^\d+$/.test(text)) throw new TypeError(`${text} is not a whole number`)
  return Number(text)
})

const random = randomFrom(seed)
let port = firstPort
await using fleet = await Fleet.create(
  fileURLToPath(new URL('..', import.meta.url)),
  async () => port++,
  { workerThread: values['worker-thread'] },
)
await found(fleet)
// Run every scenario once before repeating any.
const names: string[] = []
while (names.length < runs) names.push(...random.shuffled(Object.keys(DEPLOYMENTS)))
for (const [at, name] of names.slice(0, runs).entries()) {
  process.stdout.write(`${at + 1}. ${name}: `)
  await deploy(fleet, name, random.pick(fleet.machines))
  process.stdout.write(`the count is exact at ${fleet.tickets}\n`)
}
