/**
 * Runs the shop under load through crashes, a rolling upgrade and overload, then verifies data
 * consistency.
 */
import { deepEqual, equal } from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { Instance } from '@coracle/tooling-processes'
import { freeAddresses, until } from '@coracle/tooling-test-support'
import { Customers } from './customers.ts'
import { MailService } from './mail-service.ts'
import type { Shop } from './shop.ts'

type Books = Awaited<ReturnType<Shop['readBooks']>>

const STOCK = {
  anchor: { priceCents: 8_900, count: 25 },
  lantern: { priceCents: 2_450, count: 100_000 },
  paddle: { priceCents: 3_200, count: 100_000 },
  rope: { priceCents: 1_150, count: 100_000 },
}

const { values } = parseArgs({
  options: {
    kills: { type: 'string', default: '4' },
    'timeout-ms': { type: 'string', default: '3000' },
    stay: { type: 'boolean' },
  },
})
const kills = Number(values.kills)
if (!Number.isSafeInteger(kills) || kills < 0)
  throw new RangeError('--kills must be a whole number')
if (!(Number(values['timeout-ms']) > 0))
  throw new RangeError('--timeout-ms must be a positive number')

const directory = mkdtempSync(join(tmpdir(), 'coracle-shop-'))
const [founders, web, admin] = [
  await freeAddresses(3),
  await freeAddresses(3),
  await freeAddresses(3),
]
const mail = new MailService()
const shared = {
  FOUNDERS: founders.join(),
  SECRET: randomBytes(32).toString('hex'),
  MAIL_URL: await mail.start(),
  TIMEOUT_MS: values['timeout-ms'],
}
const instances = founders.map(
  (ADDRESS, at) =>
    new Instance(`http://${web[at]}`, {
      program: new URL('service.js', import.meta.url),
      healthPath: '/health',
      env: { ...shared, ADDRESS, ADMIN_ADDRESS: admin[at], DATA: join(directory, `${at}`) },
    }),
)
const [first] = instances as [Instance]
process.on('exit', () => rmSync(directory, { recursive: true, maxRetries: 5 }))
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1))

await Promise.all(instances.map((instance) => instance.start(1)))
for (const [name, item] of Object.entries(STOCK)) await first.call(`/stock/${name}`, item)
const urls = instances.map(({ url }) => url)
const customers = new Customers(urls, Object.keys(STOCK))
console.log(
  `The live page: ${urls.join(' ')}\nThe cluster:   pnpm coracle status --endpoints ${admin[0]}\n`,
)

/** Waits for 20 more accepted orders, then logs the completed step. */
async function report(step: string): Promise<void> {
  const goal = customers.orders.size + 20
  await until('orders are accepted', () => customers.orders.size >= goal)
  console.log(`${`${customers.orders.size}`.padStart(5)} orders  ${step}`)
}

async function isLeader(instance: Instance): Promise<boolean> {
  const { id, leader } = await instance.call<{ id: string; leader: string | null }>('/health')
  return id === leader
}

await report('three processes serve version 1')
for (let kill = 1; kill <= kills; kill++) {
  const wantsLeader = kill % 2 === 1
  const victim = await until('there is a leader', async () => {
    const roles = await Promise.all(instances.map(isLeader))
    return instances[roles.indexOf(wantsLeader)] ?? null
  })
  await victim.stop('SIGKILL')
  await victim.start(1)
  await report(`${wantsLeader ? 'the leader' : 'a follower'} was killed, and is back`)
}
for (const instance of instances) {
  await instance.stop('SIGTERM')
  await instance.start(2)
  await report(`${instance.url} has restarted with version 2`)
}
const { capacity, rate, refused } = await customers.rush(first.url, 'rope')
await report(
  `a process that takes ${Math.round(capacity)} orders a second was offered ten times that: it took ${Math.round(rate)} a second, and refused ${refused}`,
)
if (values.stay) {
  console.log('\nThe customers go on. Press Enter to check the books.')
  await new Promise((resolve) => process.stdin.once('data', resolve))
  process.stdin.destroy()
}

await customers.stop()
await until('all mails are sent', async () => !(await first.call<boolean>('/unsent')))
const books = await first.call<Books>('/books')
await Promise.all(instances.map((instance) => instance.stop('SIGTERM')))

// Version 2 lists orders using its new index, so this also verifies the index backfill.
const accepted = [...customers.orders.keys()].sort()
deepEqual(books.orders.map(({ key }) => key).sort(), accepted)
const emails = new Map(books.customers.map(({ key, value }) => [key, value.email]))
for (const { key, value } of books.orders)
  equal(emails.get(value.customer), customers.orders.get(key))
for (const { key, value } of books.stock) {
  const sold = books.orders.reduce(
    (sum, order) => sum + (order.value.item === key ? order.value.count : 0),
    0,
  )
  equal(value.count + sold, STOCK[key as keyof typeof STOCK].count)
}
equal(new Set(emails.values()).size, emails.size)
deepEqual([...mail.sent.values()].sort(), accepted)
deepEqual([books.deadMails, books.orders.filter(({ value }) => !value.isConfirmed)], [0, []])
console.log(
  `\nStock and orders add up: ${accepted.length} orders of ${books.customers.length} customers, after ${customers.retries} repeated requests.\n` +
    `Every order is under its own customer, and got one mail; the mail service dropped ${mail.repetitions} repetitions.`,
)
