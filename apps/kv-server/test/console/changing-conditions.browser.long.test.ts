/** Tests that the console's editors, lists and live views show the actual state when conditions change. */
import { type EtcdClient, etcdClient } from '@coracle/etcd-client'
import { database, table } from '@coracle/tables'
import { concurrently, until } from '@coracle/tooling-test-support'
import type { Page, Route } from 'playwright-core'
import { beforeAll, expect, onTestFinished } from 'vitest'
import { startCluster, type TestMember } from '../support/members.ts'
import { confirm, follow, press, sees, signIn, test, useBrowser } from './pages.ts'

const { open, openToEdit } = useBrowser()
let etcd: EtcdClient
let url: string
let member: TestMember
beforeAll(async () => {
  const cluster = await startCluster({ size: 1 })
  member = cluster.members[0]!
  const endpoints = member.address
  etcd = etcdClient({ endpoints })
  url = `http://${endpoints}/console/`
  return () => Promise.all([etcd.close(), cluster[Symbol.asyncDispose]()])
})

const liveBadge = (page: Page) => page.getByText(/^Live$/)

/** Saves the open editor, and holds its request until the test continues or aborts the route. */
async function saveSlowly(page: Page): Promise<Route> {
  let held: Route | undefined
  await page.route('**/api/put', (route) => (held = route), { times: 1 })
  await press(page, 'Save')
  await until(() => held !== undefined)
  return held!
}

test('the row editor rejects an array in an indexed field', async () => {
  const tables = { users: table({ indexes: { byCity: { on: ['city'] } } }) }
  await using db = database(etcd, { prefix: 'indexed/', tables })
  await db.transaction(({ users }) => users.put('ada', { city: 'London' }))
  const page = await openToEdit(`${url}#/tables?database=indexed/`)
  await press(page, 'ada')
  await press(page, 'Edit')
  await page.getByLabel('Row as JSON').fill('{ "city": ["London", "Paris"] }')
  await press(page, 'Save')
  await sees(page, /reaches an array.*Nothing was written/)
  expect(await db.read(({ users }) => users.byCity.count())).toBe(1)
})

test('a typed key stays current although the server escapes it differently', async () => {
  const folder = 'typed/a\\b\u00a0\u3000\u200d/'
  const page = await openToEdit(`${url}#/keys`)
  await page.getByRole('searchbox').fill(folder)
  await sees(page, 'No key has this prefix')
  await press(page, 'New key')
  await page.getByRole('textbox', { name: 'Key' }).fill(`${folder}name`)
  await page.getByLabel('New value').fill('first value')
  await confirm(page, 'Save')
  await sees(page, 'first value')
  await etcd.put(`${folder}name`, 'second value')
  await sees(page, 'second value')
  expect(await page.locator('.leaf[aria-current=true]').innerText()).toBe('name')
})

test('“Restore all” restores 100 keys that were deleted one by one', async () => {
  await concurrently(100, 50, (i) =>
    etcd.put(`hundred/${i}`, '').then(() => etcd.delete(`hundred/${i}`)),
  )
  const page = await openToEdit(`${url}#/keys?prefix=hundred/&tab=deleted`)
  await press(page, 'Restore all')
  await confirm(page, 'Restore 100 keys')
  expect((await etcd.range({ prefix: 'hundred/' })).count).toBe(100)
})

test('a truncated list of deletions says that older deletions exist', async () => {
  await concurrently(501, 50, (i) => etcd.put(`more/${i}`, '').then(() => etcd.delete(`more/${i}`)))
  const page = await openToEdit(`${url}#/keys?prefix=more/&tab=deleted`)
  await sees(page, 'Older deletions appear once these are restored')
  await press(page, 'Restore these')
  await page.getByRole('button', { name: 'Restore 500 keys' }).waitFor()
})

test.each([
  ['Close', (page: Page) => press(page, 'Close')],
  ['Escape', (page: Page) => page.keyboard.press('Escape')],
])(
  'an editor that is closed with %s during a save reopens if the write fails',
  async (name, close) => {
    const page = await openToEdit(`${url}#/keys?prefix=slow/${name}`)
    const draft = page.getByLabel('New value')
    await press(page, 'New key')
    await draft.fill('draft')
    const failing = await saveSlowly(page)
    expect(await draft.isEditable()).toBe(false)
    await close(page)
    await sees(page, 'A change is still in progress')
    expect(await page.getByRole('button', { name: 'New key' }).isDisabled()).toBe(true)
    await page.getByRole('link', { name: 'Cluster' }).click()
    expect(await page.getByRole('button', { name: 'Backup' }).isDisabled()).toBe(true)
    await page.goBack()
    await failing.abort()
    await sees(page, 'The outcome is unknown')
    await page.keyboard.type('meant for the search field')
    expect(await draft.inputValue()).toBe('draft')

    const succeeding = await saveSlowly(page)
    await close(page)
    await sees(page, 'A change is still in progress')
    await succeeding.continue()
    await draft.waitFor({ state: 'detached' })
    await page.getByRole('button', { name: 'New key', disabled: false }).waitFor()
    expect((await etcd.get(`slow/${name}`))?.text).toBe('draft')
  },
)

test('a save that succeeds after its editor was closed does not change the page', async () => {
  const page = await openToEdit(`${url}#/keys?prefix=late`)
  await press(page, 'New key')
  const save = await saveSlowly(page)
  await press(page, 'Close')
  await follow(page, 'Leases')
  await save.continue()
  await page.getByLabel('New value').waitFor({ state: 'detached' })
  expect(page.url()).toBe(`${url}#/leases`)
  expect(await etcd.get('late')).not.toBeNull()
})

test('only a failed write reports an outcome', async () => {
  const page = await openToEdit(`${url}#/leases?id=wrong`)
  await sees(page, /hexadecimal digits\.$/)
  await page.route('**/api/backup', (route) => route.abort())
  await follow(page, 'Cluster')
  await press(page, 'Backup')
  await press(page, 'Download')
  await sees(page, /^The server is not responding\.\s*$/)
  await press(page, 'Cancel')

  await etcd.put('contended', '')
  await page.goto(`${url}#/keys?key=contended`)
  await press(page, 'Edit')
  await etcd.put('contended', 'theirs')
  await page.route('**/api/get', (route) => route.abort())
  await press(page, 'Save')
  await sees(page, 'The key has changed since you read it. Nothing was written.')
})

test('a deletion is listed and restored under a prefix of complete characters', async () => {
  for (const key of ['/u/日', '/u/本']) await etcd.put(key, '')
  await etcd.delete({ prefix: '/u/' })
  const page = await openToEdit(`${url}#/keys?prefix=/u/&tab=deleted`)
  await sees(page, /^\/u\/…$/)
  await press(page, 'Restore')
  await confirm(page, 'Restore 2 keys')
  expect((await etcd.range({ prefix: '/u/' })).count).toBe(2)
})

test('the Live badge is off while the member is stalled', async () => {
  await etcd.put('stalled', 'first value')
  const page = await open(`${url}#/keys?key=stalled`)
  await sees(page, 'first value')
  await liveBadge(page).waitFor()
  member.pause()
  onTestFinished(() => member.resume())
  await sees(page, /This may be out of date|Disconnected/)
  await liveBadge(page).waitFor({ state: 'detached' })
  member.resume()
  await etcd.put('stalled', 'second value')
  await sees(page, 'second value')
  await liveBadge(page).waitFor()
})

test('a database without metadata becomes editable by following the advice', async () => {
  const db = database(etcd, { prefix: 'script/', tables: { notes: table() } })
  await db.transaction(({ notes }) => notes.put('a', { text: 'hello' }))
  await db.close()
  const page = await openToEdit(`${url}#/tables?database=script/`)
  const advice = await page.getByText('create the key').innerText()
  const [, key, value] = /create the key (\S+) with the value (\S+)/.exec(advice)!
  await etcd.put(key!, value!)
  await press(page, 'a')
  await press(page, 'Edit')
  await page.getByLabel('Row as JSON').fill('{ "text": "edited" }')
  await confirm(page, 'Save')
  expect((await etcd.get('script/notes/a'))?.text).toBe('{"text":"edited"}')
})

test('the Live badge is off while the console is disconnected', async () => {
  const page = await open(`${url}#/keys?prefix=link/`)
  await liveBadge(page).waitFor()
  // The open watch is unaffected, like a connection whose packets are dropped.
  await page.route('**/api/*', (route) => route.abort())
  await sees(page, 'Disconnected')
  await liveBadge(page).waitFor({ state: 'detached' })
  await page.unrouteAll()
  await liveBadge(page).waitFor()
  await sees(page, 'changes may be missing')
})

test('the Live badge returns when a role is granted again', async () => {
  await using own = await startCluster({ size: 1, flags: ['--bcrypt-cost=4'] })
  const endpoints = own.members[0]!.address
  await using setup = etcdClient({ endpoints })
  for (const name of ['root', 'ann']) {
    await setup.users.add({ name, password: name })
    await setup.roles.add(name)
    await setup.users.grantRole({ user: name, role: name })
  }
  await setup.roles.grantPermission('ann', { keys: { prefix: 'ann/' }, access: 'read' })
  await setup.auth.enable()
  await using root = etcdClient({ endpoints, user: { name: 'root', password: 'root' } })
  const page = await open(`http://${endpoints}/console/#/keys?search=ann/`)
  await signIn(page, 'ann')
  await liveBadge(page).waitFor()
  const rejected = page.waitForResponse((each) => each.url().endsWith('/changes') && !each.ok())
  await root.users.revokeRole({ user: 'ann', role: 'ann' })
  await root.put('ann/hidden', '')
  await rejected
  await sees(page, 'Permission denied')
  await root.users.grantRole({ user: 'ann', role: 'ann' })
  await liveBadge(page).waitFor()
  await root.put('ann/shown', '')
  await page.getByRole('cell', { name: 'ann/shown' }).waitFor()
})

test('the list of leases pages back, and leaves a page that has emptied', async () => {
  const leases = await Promise.all(Array.from({ length: 101 }, () => etcd.leases.grant(600)))
  const page = await open(`${url}#/leases?offset=100`)
  await follow(page, 'Previous page')
  await page.waitForURL(/offset=50$/)
  await follow(page, 'Next page')
  await Promise.all(leases.slice(2).map(({ id }) => etcd.leases.revoke(id)))
  await page.getByRole('heading', { name: /^\d leases$/ }).waitFor()
  await sees(page, leases[0]!.id.toString(16))
  expect(await page.getByRole('link', { name: 'page' }).count()).toBe(0)
})

test('a table leaves a page that has emptied', async () => {
  await using db = database(etcd, { prefix: 'paged/', tables: { rows: table() } })
  await db.transaction(({ rows }) => {
    for (let i = 100; i <= 150; i++) rows.put(`${i}`, {})
  })
  const page = await open(`${url}#/tables?database=paged/`)
  await press(page, 'Next')
  await sees(page, '51–51 of 51')
  await db.transaction(({ rows }) => rows.delete('150'))
  await sees(page, '1–50 of 50')
  expect(await page.getByRole('button', { name: 'Previous' }).count()).toBe(0)
})

test('the history of a key leads back from a page that was compacted', async () => {
  const { revision: oldest } = await etcd.put('versions', '')
  await concurrently(30, 30, () => etcd.put('versions', ''))
  const page = await open(`${url}#/keys?key=versions&tab=history`)
  await page.route('**/api/history', async (route) => {
    const isOlderPage = (route.request().postDataJSON() as { revision: number }).revision === oldest
    if (isOlderPage) await etcd.compact((await etcd.put('other', '')).revision)
    await route.continue()
  })
  await press(page, 'Older')
  await sees(page, 'No older versions')
  await press(page, 'Newest')
  await page.getByText('current', { exact: true }).waitFor()
  expect(await page.getByRole('link', { name: /^rev / }).count()).toBe(1)
})
