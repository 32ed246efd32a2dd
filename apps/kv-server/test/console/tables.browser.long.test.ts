/** Tests the table and queue views against an embedded service, set up as documented. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Embedded, startEmbedded } from '@coracle/embedded'
import { database, type OpenDatabase, queue, table } from '@coracle/tables'
import type { Page } from 'playwright-core'
import { beforeAll, expect } from 'vitest'
import { startLocalConsole } from './local-console.ts'
import {
  confirm,
  expectAccessible,
  follow,
  overwrite,
  press,
  sees,
  signIn,
  test,
  useBrowser,
} from './pages.ts'
import { openDesk } from './sample-tables.ts'

/** The number of sample rows. The nightly run uses 100,000. */
const TICKETS = Number(process.env['CORACLE_TICKETS'] ?? 1_000)
const TABLES = { users: table(), webhooks: queue() }

const { open, openToEdit } = useBrowser()
let server: Embedded
let desk: AsyncDisposable
let db: OpenDatabase<typeof TABLES>
let url: string
beforeAll(async () => {
  const location = await mkdtemp(join(tmpdir(), 'coracle-test-'))
  const auth = { bcryptCost: 4 }
  server = await startEmbedded({ location, listenClients: ['127.0.0.1:0'], auth, log() {} })
  desk = await openDesk(server.client, 'desk/', TICKETS)
  const local = await startLocalConsole([`--endpoints=${server.addresses[0]}`])
  db = database(server.client, { prefix: 'desk/', tables: TABLES })
  url = local.url
  return async () => {
    for (const each of [local, db, desk, server]) await each[Symbol.asyncDispose]()
    await rm(location, { recursive: true })
  }
}, 300_000)

const ofAll = (count: number): string => `of ${count.toLocaleString('en-US')}`

async function editRow(page: Page, key: string, from: string, to: string): Promise<void> {
  await press(page, key)
  await press(page, 'Edit')
  const draft = page.getByLabel('Row as JSON')
  await draft.fill((await draft.inputValue()).replace(from, to))
}

test('paginates a table and looks up rows by primary key and index', async () => {
  const page = await open(`${url}#/tables?name=tickets`)
  await sees(page, `1–50 ${ofAll(TICKETS)}`)
  await press(page, 'Next')
  await sees(page, 'acme, 1051')
  await press(page, 'Previous')
  await sees(page, 'acme, 1001')
  await press(page, 'Descending')
  await sees(page, `umbrella, ${1_000 + TICKETS / 4}`)
  await page.getByLabel('part 1').fill('globex')
  await page.getByLabel('part 2').fill('1007')
  await sees(page, '1–1 of 1')
  await page.getByLabel('Find by').selectOption('byStatus')
  await page.getByLabel('status').fill('pending')
  await sees(page, ofAll(TICKETS / 5))
  await page.reload()
  await sees(page, ofAll(TICKETS / 5))
})

test.each(['tables?name=users', 'keys'])(
  '%s keeps text that is typed at the pace of the search delay',
  async (view) => {
    const page = await open(`${url}#/${view}`)
    await page.clock.install({ time: 0 })
    await page.reload()
    const input = page.getByRole('searchbox')
    await input.focus()
    await page.clock.pauseAt(3_600_000)
    const text = '/app/users/u1500'
    for (const [at, character] of text.split('').entries()) {
      await page.keyboard.type(character)
      await page.clock.runFor(140 + 10 * at)
    }
    await page.keyboard.type('7')
    if (view !== 'keys') await press(page, 'Descending')
    await page.clock.runFor(1_000)
    expect(await input.inputValue()).toBe(`${text}7`)
    expect(page.url()).toContain(view === 'keys' ? `=${text}7` : `=${text}7&order=descending`)
  },
)

test('a new row gets the key type of the existing rows, and cells show unescaped strings', async () => {
  const page = await openToEdit(`${url}#/tables?name=users`)
  await press(page, 'New row')
  await page.getByRole('dialog').getByLabel('Key').fill('42')
  await page.getByLabel('Row as JSON').fill(String.raw`{ "name": "C:\\new \"\u00e9\"\n" }`)
  await confirm(page, 'Save')
  expect(await db.read(({ users }) => users.get('42'))).toEqual({ name: 'C:\\new "é"\n' })
  await sees(page, 'C:\\new "é"\\n')
})

test('editing a row enforces unique indexes and detects concurrent changes', async () => {
  const markup = '<img src=x onerror=alert(1)>'
  await server.client.put('desk/users/eve', `{"${markup}":"${markup}","id":9007199254740993,"x":0}`)
  const page = await openToEdit(`${url}#/tables?name=users`)
  await sees(page, '9007199254740993')
  await editRow(page, 'eve', '"x": 0', '"email": "ADA@example.com"')
  await press(page, 'Save')
  await sees(page, /users.byEmail is unique. Nothing was written/)
  const draft = page.getByLabel('Row as JSON')
  await draft.fill((await draft.inputValue()).replace('ADA', 'Eve'))
  await db.transaction(({ users }) => users.put('eve', { theirs: true }))
  await press(page, 'Save')
  await sees(page, '+ "theirs": true')
  expect(await page.getByRole('button', { name: 'Overwrite' }).isDisabled()).toBe(true)
  await overwrite(page)
  expect((await server.client.get('desk/users/eve'))?.text).toBe(
    `{"${markup}":"${markup}","id":9007199254740993,"email":"Eve@example.com"}`,
  )
  expect((await server.client.get('desk/users.byEmail/eve@example.com'))?.text).toBe('"eve"')
  await sees(page, 'Eve@example.com')
  expect(await page.locator('main img').count()).toBe(0)
  await press(page, 'Delete')
  await confirm(page, 'Delete')
  await sees(page, 'This row does not exist')
  expect(await db.checkIndex('users.byEmail')).toMatchObject({ missing: 0, stale: 0 })
})

test('the key editor links to the table view for keys that belong to a table', async () => {
  const page = await openToEdit(`${url}#/keys?key=desk/users/ada`)
  await press(page, 'Edit')
  await page.getByRole('dialog').getByRole('link', { name: 'Tables' }).click()
  await sees(page, 'The rows and indexes')
  await follow(page, 'Activity')
  await sees(page, 'in process')
})

test.each([
  ['light', 1280],
  ['dark', 375],
] as const)(
  'the table and queue views are accessible and fit the viewport (%s theme, %i px wide)',
  async (colorScheme, width) => {
    const page = await open(url, { colorScheme, viewport: { width, height: 800 } })
    for (const [view, text] of Object.entries({
      'queues?name=webhooks&tab=dead': 'caused by getaddrinfo ENOTFOUND',
      'tables?name=tickets&tab=indexes': 'each of tags',
      'tables?name=users': 'Ada Byron',
    })) {
      await page.goto(`${url}#/${view}`)
      await sees(page, text)
      await expectAccessible(page)
    }
    await press(page, 'ada')
    await sees(page, '"Ada Byron"')
    await expectAccessible(page)
  },
)

test('lists jobs by state, and supports retrying and discarding jobs', async () => {
  const page = await openToEdit(`${url}#/queues?name=webhooks`)
  await sees(page, '1–50 of 63')
  await sees(page, 'since it was due')
  await press(page, 'Discard')
  await confirm(page, 'Discard')
  await sees(page, '1–50 of 62')
  await follow(page, 'Running')
  await sees(page, '1–2 of 2')
  await follow(page, 'Dead')
  await sees(page, '410 Gone')
  for (const verb of ['Retry', 'Discard']) {
    await press(page, verb)
    await confirm(page, verb)
    await sees(page, verb === 'Retry' ? '1–4 of 4' : '1–3 of 3')
  }
  await page.getByRole('link', { name: '3 dead' }).waitFor()
  await press(page, 'Retry all')
  await confirm(page, 'Retry 3 jobs')
  await sees(page, 'No dead jobs')
  expect(await db.read(({ webhooks }) => webhooks.count())).toBe(68)
  await page.getByRole('link', { name: 'mails' }).click()
  await sees(page, `1–50 ${ofAll(TICKETS)}`)
})

// Must run last, because it leaves authentication enabled.
test('row edits use the permissions of the signed-in user', async () => {
  await Promise.all([db.close(), desk[Symbol.asyncDispose]()])
  const { users, roles, auth } = server.client
  for (const name of ['root', 'read', 'readwrite'] as const) {
    await users.add({ name, password: name })
    await roles.add(name)
    await users.grantRole({ user: name, role: name })
    if (name !== 'root')
      await roles.grantPermission(name, {
        keys: { prefix: 'desk/' },
        access: name,
      })
  }
  await auth.enable()
  for (const name of ['read', 'readwrite']) {
    const page = await open(`${url}#/tables`)
    await signIn(page, name)
    await page.getByRole('switch').check()
    await follow(page, 'desk/')
    await page.getByRole('link', { name: 'users' }).click()
    if (name === 'read') {
      await page.getByRole('button', { name: 'New row', disabled: true }).waitFor()
      continue
    }
    await editRow(page, 'ada', 'Byron', 'Lovelace')
    await confirm(page, 'Save')
    await sees(page, '"Ada Lovelace"')
  }
})
