/** Sample help desk data for the table and queue views. */
import { once } from 'node:events'
import type { EtcdClient } from '@coracle/etcd-client'
import { database, JobError, queue, table, typed } from '@coracle/tables'
import { until } from '@coracle/tooling-test-support'

const TENANTS = ['acme', 'globex', 'initech', 'umbrella']
const NAMES = [
  'Ada Byron',
  'Alan Turing',
  'Grace Hopper',
  'Leslie Lamport',
  'Barbara Liskov',
  'Jim Gray',
  'Nancy Lynch',
]
const SUBJECTS = [
  'Cannot sign in after a reset',
  'Invoice has the old address',
  'Export stops halfway',
  'Add a second administrator',
  'Webhook arrives twice',
  'Search misses accents',
  'Move us to the yearly plan',
  'Dark mode for the portal',
  'Attachment is too large',
  'Wrong time zone in reports',
  'Delete a former colleague',
]
const STATUSES = ['open', 'solved', 'pending', 'solved', 'open']
const TAGS = [['login'], ['billing', 'vip'], [], ['api', 'bug'], ['feature'], ['bug']]
const ROWS_PER_COMMIT = 500
const HOUR_MS = 3_600_000

const TABLES = {
  tickets: table({
    key: typed<[string, number]>(),
    indexes: {
      byStatus: { on: ['status', 'priority'] },
      byTag: { on: [{ path: ['tags'], each: true }] },
    },
  }),
  users: table({
    indexes: { byEmail: { on: [{ path: ['email'], lowerCase: true }], unique: true } },
  }),
  sessions: table({ expiresAt: 'validUntil' }),
  tenants: table(),
  mails: queue(),
  webhooks: queue<{ url: string; event: string; ticket: number }>(),
}

/**
 * Populates a sample help desk database. Each ticket gets a delayed job, and two jobs keep running
 * until the database is disposed of. The server must allow large transactions.
 */
export async function openDesk(
  etcd: EtcdClient,
  prefix: string,
  ticketCount: number,
): Promise<AsyncDisposable> {
  const db = database(etcd, { prefix, tables: TABLES, onError() {} })
  for (let from = 0; from < ticketCount; from += ROWS_PER_COMMIT)
    await db.transaction(({ tickets, mails }) => {
      for (let at = from; at < Math.min(from + ROWS_PER_COMMIT, ticketCount); at++) {
        const key: [string, number] = [pick(TENANTS, at), 1_001 + Math.floor(at / TENANTS.length)]
        tickets.put(key, toTicket(at))
        mails.add({ template: 'survey', ticket: key }, { delayMs: 24 * HOUR_MS })
      }
    })
  await db.transaction(({ users, sessions, tenants, webhooks }) => {
    for (const [at, name] of NAMES.entries()) {
      const id = name.split(' ')[0]!.toLowerCase()
      users.put(id, { name, email: `${id}@example.com`, isAdmin: at < 2 })
      sessions.put(`s${at}`, { user: id, validUntil: new Date(Date.now() + HOUR_MS).toISOString() })
    }
    for (const name of TENANTS) tenants.put(name, { plan: 'team', seats: name.length * 5 })
    for (let at = 0; at < 70; at++) {
      const group = pick(TENANTS, at)
      const hook = {
        url: `https://${group}.example.com/hooks`,
        event: 'ticket.solved',
        ticket: 1_001 + at,
      }
      webhooks.add(hook, { group, delayMs: (at - 70) * 3_000 })
    }
  })
  let started = 0
  const working = db.work(
    'webhooks',
    async ({ url }, { signal }) => {
      const at = started++
      if (at >= 5) return await once(signal, 'abort')
      if (at % 2 === 1) throw new JobError('the endpoint answered 410 Gone', { retry: false })
      throw new Error('fetch failed', {
        cause: new Error(`getaddrinfo ENOTFOUND ${new URL(url).host}`),
      })
    },
    { concurrency: 2, maxAttempts: 1 },
  )
  await until(() => started === 7)
  return { [Symbol.asyncDispose]: () => db.close().then(() => working) }
}

function toTicket(at: number) {
  return {
    subject: pick(SUBJECTS, at),
    status: pick(STATUSES, at),
    priority: 1 + (at % 3),
    assignee: at % 9 === 4 ? null : pick(NAMES, at),
    tags: pick(TAGS, Math.floor(at / 3)),
    openedAt: new Date(Date.UTC(2026, 0, 5) + at * 1_234_000).toISOString().replace('.000', ''),
  }
}

function pick<Item>(items: readonly Item[], at: number): Item {
  return items[at % items.length]!
}
