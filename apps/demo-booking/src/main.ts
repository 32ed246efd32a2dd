/**
 * Runs the service under load through crashes, a new member and a rolling upgrade, then verifies
 * the bookings.
 */
import { deepEqual, equal } from 'node:assert/strict'
import { randomBytes, randomInt } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { Instance } from '@coracle/tooling-processes'
import { freeAddresses, until } from '@coracle/tooling-test-support'
import { Customers } from './customers.ts'
import type { Summary } from './service.ts'

const kills = Number(
  parseArgs({ options: { kills: { type: 'string', default: '4' } } }).values.kills,
)
if (!Number.isSafeInteger(kills) || kills < 0)
  throw new RangeError('--kills must be a whole number')

const directory = mkdtempSync(join(tmpdir(), 'coracle-booking-'))
const addresses = await freeAddresses(8)
const shared = { FOUNDERS: addresses.slice(0, 3).join(), SECRET: randomBytes(32).toString('hex') }
const instanceAt = (at: number): Instance =>
  new Instance(`http://${addresses[4 + at]}`, {
    program: new URL('service.js', import.meta.url),
    healthPath: '/summary',
    env: { ...shared, ADDRESS: addresses[at], DATA: join(directory, `${at}`) },
  })
const instances = [0, 1, 2].map(instanceAt)
const fourth = instanceAt(3)
process.on('exit', () => rmSync(directory, { recursive: true, maxRetries: 5 }))
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1))

await Promise.all(instances.map((instance) => instance.start(1)))
const customers = new Customers(() => instances.map(({ url }) => url))
const report = (step: string): void =>
  console.log(`${`${customers.bought.length}`.padStart(5)} sold  ${step}`)
report(`three processes serve: ${instances.map(({ url }) => url).join(' ')}`)

/** Waits until the instance returns a summary that satisfies the condition. */
function awaitSummary(
  instance: Instance,
  isAwaited: (summary: Summary) => boolean = () => true,
): Promise<Summary> {
  return until(`${instance.url} has the expected summary`, async () => {
    const summary = await instance.call<Summary>('/summary').catch(() => null)
    return summary !== null && isAwaited(summary) && summary
  })
}

for (let kill = 1; kill <= kills; kill++) {
  await sleep(randomInt(200, 600))
  const summaries = await Promise.all(instances.map((instance) => awaitSummary(instance)))
  const at = Math.max(
    0,
    summaries.findIndex(({ isLeader }) => isLeader === (kill % 2 === 1)),
  )
  await instances[at]?.stop('SIGKILL')
  await instances[at]?.start(1)
  report(
    `kill ${kill}: ${summaries[at]?.isLeader === true ? 'the leader' : 'a follower'} was killed, and is back`,
  )
}

await fourth.start(1)
instances.push(fourth)
report(`a fourth process has joined: ${fourth.url}`)

for (const instance of instances) {
  await instance.stop('SIGTERM')
  await instance.start(2)
  report(`${instance.url} has restarted with version 2`)
}
await awaitSummary(fourth, ({ version }) => version === 2)
report('the cluster has switched to version 2')

await customers.stop()
const { bought, holdsGranted, retries } = customers
const told = { sold: bought.length, holdsGranted, holdsExpired: holdsGranted - bought.length }
for (const instance of instances) {
  const summary = await awaitSummary(
    instance,
    (each) => each.sold + each.holdsExpired >= each.holdsGranted,
  )
  deepEqual(summary, { ...summary, ...told })
}
equal(new Set(bought).size, bought.length)
await Promise.all(instances.map((instance) => instance.stop('SIGTERM')))
console.log(
  `\nEvery process has what the customers were told, after ${retries} repeated requests:\n` +
    `${holdsGranted} holds, ${told.holdsExpired} expired, ${told.sold} seats sold, none of them twice.`,
)
