import { createHash } from 'node:crypto'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type EtcdClient, etcdClient } from '@coracle/etcd-client'
import { fromBigInt } from '@coracle/etcd-protocol'
import { etcd as realEtcd, startCluster as startProcesses } from '@coracle/tooling-processes'
import { database, table } from '@coracle/tables'
import { startNginx } from '@coracle/test-fixtures/targets'
import { concurrently, isInstalled, until } from '@coracle/tooling-test-support'
import type { Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, onTestFinished } from 'vitest'
import { startCluster, type TestCluster } from '../support/members.ts'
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
import { writeSample } from './sample.ts'

const { open, openToEdit } = useBrowser()
let cluster: TestCluster
beforeAll(async () => {
  cluster = await startCluster({ flags: ['--bcrypt-cost=4', '--browser-hosts=console.test'] })
})
afterAll(() => cluster[Symbol.asyncDispose]())

const consoleOf = ({ address } = cluster.members[0]!): string => `http://${address}/console/`
const connect = (): EtcdClient => etcdClient({ endpoints: cluster.members[0]!.address })

for (const target of ['a member', 'etcd'])
  describe.runIf(target !== 'etcd' || isInstalled('etcd'))(`console for ${target}`, () => {
    let url: string
    let etcd: EtcdClient
    beforeAll(async () => {
      if (target !== 'etcd') {
        url = consoleOf()
        etcd = connect()
        return () => etcd.close()
      }
      const real = await startProcesses(realEtcd())
      const endpoints = real.members[0]!.url
      const local = await startLocalConsole([`--endpoints=${endpoints}`])
      url = local.url
      etcd = etcdClient({ endpoints })
      return () => Promise.all([local, etcd, real].map((each) => each[Symbol.asyncDispose]()))
    })

    test('performs maintenance operations after editing is enabled', async () => {
      const page = await open(url)
      await sees(page, '3 of 3')
      expect(await page.getByRole('button', { name: 'Make leader', disabled: false }).count()).toBe(
        0,
      )
      await page.getByRole('switch').check()
      const { leader } = await etcd.status()
      await press(page, 'Make leader')
      await confirm(page, 'Transfer leadership')
      await etcd.raw.call('etcdserverpb.Maintenance/Alarm', { action: 1, memberID: 1, alarm: 1 })
      expect((await etcd.status()).leader).not.toBe(leader)
      await sees(page, 'ran out of space')
      await press(page, 'Disarm')
      await confirm(page, 'Disarm')
      expect(await etcd.alarms.list()).toEqual([])
      await press(page, 'Backup')
      const [download] = await Promise.all([
        page.waitForEvent('download'),
        confirm(page, 'Download'),
      ])
      const file = await readFile(await download.path())
      expect(createHash('sha256').update(file.subarray(0, -32)).digest()).toEqual(
        file.subarray(-32),
      )
    })

    test('reports an edit conflict and keeps the unsaved changes', async () => {
      const lease = await etcd.leases.grant(600)
      await etcd.put('shared', 'original', { lease })
      const edit = async (text: string): Promise<Page> => {
        const page = await openToEdit(`${url}#/keys?key=shared`)
        await press(page, 'Edit')
        await page.getByLabel('New value').fill(text)
        return page
      }
      const [first, second] = [await edit('first'), await edit('second')]
      await confirm(first, 'Save')
      await sees(second, 'first')
      await second.getByRole('button', { name: 'Save' }).dblclick()
      await sees(second, '+ first')
      expect((await etcd.get('shared'))?.text).toBe('first')
      expect(await second.getByRole('button', { name: 'Overwrite' }).isDisabled()).toBe(true)
      await overwrite(second)
      expect(await etcd.get('shared')).toMatchObject({ text: 'second', lease: lease.id })
    })

    test('displays and edits keys that contain HTML or binary data', async () => {
      const markup = '<img src=x onerror=alert(1)>&#?%'
      const binary = Buffer.from('odd/\xff\0\\', 'latin1')
      const page = await openToEdit(`${url}#/keys?search=odd/`)
      await etcd.put(`odd/${markup}`, JSON.stringify([markup]))
      await etcd.put(binary, Uint8Array.of(0xfe, 0))
      await follow(page, markup)
      await sees(page, `"${markup}"`)
      expect(await page.locator('main img').count()).toBe(0)
      await follow(page, '\\xff\\x00\\\\')
      await sees(page, 'fe 00')
      await press(page, 'Edit')
      await page.getByLabel('New value').fill('fe 0d')
      await confirm(page, 'Save')
      expect((await etcd.get(binary))?.value).toEqual(Uint8Array.of(0xfe, 13))
    })

    test('restores an earlier version of a key and a deleted prefix', async () => {
      const old = await etcd.put('app/a', '{"id":9007199254740993}')
      await etcd.put('app/a', '{"id":2}')
      const page = await openToEdit(`${url}#/keys?key=app/a&tab=history`)
      await sees(page, '- "id": 9007199254740993')
      await follow(page, `rev ${old.revision}`)
      await press(page, 'Restore')
      await confirm(page, 'Restore')
      await press(page, 'New key')
      await page.getByRole('textbox', { name: 'Key' }).fill('app/b')
      await confirm(page, 'Save')
      await follow(page, 'app/')
      await press(page, 'Delete all')
      await confirm(page, 'Delete 2 keys')
      const { count, revision } = await etcd.range({ prefix: 'app/' })
      expect(count).toBe(0)
      await follow(page, 'Deleted keys')
      await press(page, 'Restore')
      if (target === 'etcd') await page.getByLabel('at revision').fill(String(revision - 1))
      await confirm(page, 'Restore 2 keys')
      expect((await etcd.range({ prefix: 'app/' })).pairs.map(({ text }) => text)).toEqual([
        '{"id":9007199254740993}',
        '',
      ])
    })

    test('discovers a database, inserts a row and updates the table index', async () => {
      const tables = { users: table({ indexes: { byName: { on: ['name'] } } }) }
      await using db = database(etcd, { prefix: 'apps/crm/', tables })
      await db.ready()
      const page = await openToEdit(`${url}#/tables`)
      await press(page, 'New row')
      await page.getByRole('dialog').getByLabel('Key').fill('ada')
      await page.getByLabel('Row as JSON').fill('{ "name": "Ada" }')
      await confirm(page, 'Save')
      await sees(page, '1–1 of 1')
      expect((await db.read(({ users }) => users.byName.get('Ada')))?.key).toBe('ada')
    })

    test('shows storage usage and lock holders', async () => {
      await writeSample(etcd, 0.02)
      const page = await open(`${url}#/usage`)
      if (target === 'etcd') await press(page, 'Read the values')
      await follow(page, '/registry/')
      await sees(page, 'pods/')
      expect(await page.locator('tbody tr').first().innerText()).toMatch(/^pods\/.*8[89] KiB.*18$/s)
      if (target !== 'etcd') await sees(page, '/s written, mostly by 127.0.0.1')
      await follow(page, 'Locks')
      await sees(page, '2 waiting')
      await page.getByRole('row', { name: 'Holder worker-1' }).getByRole('link').last().click()
      await sees(page, '/services/checkout/10.0.4.17')
      await follow(page, 'Activity')
      await sees(
        page,
        target === 'etcd' ? 'does not collect statistics' : '/registry/events/production/',
      )
    })

    test('shows only the keys that the user is allowed to read', async () => {
      await etcd.put('/ann/mine', 'hers')
      await etcd.put('/secret', 'hidden')
      for (const name of ['root', 'ann']) {
        await etcd.users.add({ name, password: name })
        await etcd.roles.add(name)
        await etcd.users.grantRole({ user: name, role: name })
      }
      await etcd.roles.grantPermission('ann', { keys: { prefix: '/ann/' }, access: 'read' })
      for (const name of ['a', 'b', 'c', 'm']) await etcd.put(`/shard/${name}`, `shard ${name}`)
      await etcd.roles.grantPermission('ann', {
        keys: { from: '/shard/b', to: '/shard/m' },
        access: 'read',
      })
      await etcd.auth.enable()
      onTestFinished(async () => {
        const { token } = await etcd.raw.call('etcdserverpb.Auth/Authenticate', {
          name: 'root',
          password: 'root',
        })
        await etcd.auth.disable({ metadata: { token } })
      })
      const page = await open(`${url}#/keys`)
      await page.getByLabel('User').fill('ann')
      await page.getByLabel('Password').fill('wrong')
      await press(page, 'Sign in')
      await sees(page, 'The user name or password is incorrect')
      await page.getByLabel('Password').fill('ann')
      await confirm(page, 'Sign in')
      await follow(page, '/ann/')
      await follow(page, 'mine')
      await sees(page, 'hers')
      await page.getByRole('switch').check()
      await page.getByRole('button', { name: 'Edit', disabled: true }).waitFor()
      await page.goto(`${url}#/keys?key=/secret`)
      await sees(page, 'You do not have access to these keys')
      await follow(page, 'from /shard/b to /shard/m (exclusive)')
      await follow(page, 'c')
      await sees(page, 'shard c')
      await sees(page, /^Live$/)
      expect(await page.locator('.tree .leaf').allInnerTexts()).toEqual(['b', 'c'])
    })
  })

test('restores keys deleted at different revisions in a single action', async () => {
  await using etcd = connect()
  const lines = Array.from({ length: 20 }, (_, i) => `line ${i}`).join('\n')
  for (const key of ['one/a', 'one/b', 'one/c']) await etcd.put(key, lines)
  await etcd.put('one/a', `${lines}\nmore`)
  for (const key of ['one/a', 'one/b', 'one/c']) await etcd.delete(key)
  const page = await openToEdit(`${consoleOf()}#/keys?key=one/a&tab=history`)
  await sees(page, '+ more')
  await press(page, 'Value')
  await sees(page, 'line 0')
  await follow(page, 'one/')
  await follow(page, 'Deleted keys')
  await press(page, 'Restore all')
  await confirm(page, 'Restore 3 keys')
  expect((await etcd.range({ prefix: 'one/' })).count).toBe(3)
})

test('restores each deleted key with its last value', async () => {
  await using etcd = connect()
  for (const step of ['a 1', 'b old', 'a', 'b new', 'c 1', 'b', 'c']) {
    const [name, value] = step.split(' ')
    await (value ? etcd.put(`/r/${name}`, value) : etcd.delete(`/r/${name}`))
  }
  const page = await openToEdit(`${consoleOf()}#/keys?prefix=/r/&tab=deleted`)
  await press(page, 'Restore all')
  await confirm(page, 'Restore 3 keys')
  const { pairs } = await etcd.range({ prefix: '/r/' })
  expect(pairs.map(({ text }) => text)).toEqual(['1', 'new', '1'])
})

test('asks before discarding a draft, a concurrent deletion or a lease', async () => {
  await using etcd = connect()
  const lease = await etcd.leases.grant(3_725)
  await etcd.put('leased', 'original', { lease })
  const page = await openToEdit(`${consoleOf()}#/leases?id=${lease.id.toString(16)}`)
  await sees(page, 'of 1 h 2 min 5 s')
  await follow(page, 'leased')
  await press(page, 'Edit')
  await page.getByLabel('New value').fill('draft')
  for (let presses = 0; presses < 2; presses++) {
    const asked = page.waitForEvent('dialog').then((question) => question.dismiss())
    await Promise.all([asked, page.getByLabel('New value').press('Escape')])
    await page.getByRole('dialog').waitFor()
  }
  await etcd.leases.revoke(lease.id)
  await press(page, 'Save')
  await sees(page, 'without a lease, and will never expire')
  // The second click of a double-click can land on any control.
  const cancel = page.getByRole('button', { name: 'Cancel' })
  await cancel.dispatchEvent('click', { detail: 2 })
  expect(await page.getByRole('button', { name: 'Overwrite' }).isDisabled()).toBe(true)
  await overwrite(page)
  expect((await etcd.get('leased'))?.text).toBe('draft')
})

test('preserves pasted and stored line endings, and shows them in the history', async () => {
  await using etcd = connect()
  await etcd.put('lines', 'one\ntwo\n')
  const page = await openToEdit(`${consoleOf()}#/keys?key=lines&tab=history`)
  await page.context().grantPermissions(['clipboard-read', 'clipboard-write'])
  await page.evaluate(String.raw`navigator.clipboard.writeText('one\r\ntwo\r\n')`)
  const edit = async (...keys: string[]): Promise<string | undefined> => {
    await press(page, 'Edit')
    for (const key of keys) await page.getByLabel('New value').press(key)
    await confirm(page, 'Save')
    return (await etcd.get('lines'))?.text
  }
  expect(await edit('Control+a', 'Control+v')).toBe('one\r\ntwo\r\n')
  await follow(page, 'History')
  await sees(page, '+ one\\r')
  expect(await edit('Control+End', '3', 'Enter')).toBe('one\r\ntwo\r\n3\r\n')
})

/** Edits a value, and returns the saved text. */
async function editValue(text: string, edit: (page: Page) => Promise<void>): Promise<unknown> {
  await using etcd = connect()
  await etcd.put('edited', text)
  const page = await openToEdit(`${consoleOf()}#/keys?key=edited`)
  await press(page, 'Edit')
  await edit(page)
  await confirm(page, 'Save')
  return (await etcd.get('edited'))?.text
}

test('indenting JSON preserves the line ending', async () => {
  expect(await editValue('[1]\r\n', (page) => press(page, 'Indent JSON'))).toBe('[\r\n  1\r\n]')
})

test.each([
  ['undoing a deletion', 'a\r\nb\nc', ['x', 'z'], 'a\r\nb\nc'],
  ['undoing a paste', 'a\nb\n', ['v', 'z'], 'a\nb\n'],
  ['cutting and pasting', 'a\r\nb\r\n', ['x', 'v', 'v'], 'a\r\nb\r\na\r\nb\r\n'],
  ['copying and pasting', 'a\r\nb\n', ['c', 'End', 'v'], 'a\r\nb\na\r\nb\n'],
  ['redoing a paste', '', ['v', 'z', 'Shift+z'], 'x\r\ny\r\n'],
])('%s preserves line endings', async (_, text, shortcuts, expected) => {
  const saved = await editValue(text, async (page) => {
    await page.context().grantPermissions(['clipboard-read', 'clipboard-write'])
    await page.evaluate(String.raw`navigator.clipboard.writeText('x\r\ny\r\n')`)
    for (const key of ['a', ...shortcuts])
      await page.getByLabel('New value').press(`Control+${key}`)
  })
  expect(saved).toBe(expected)
})

test('dragging a line preserves its line ending', async () => {
  const saved = await editValue('first\r\nsecond\r\n', async (page) => {
    const field = page.getByLabel('New value')
    for (const key of ['Control+Home', 'Shift+ArrowDown']) await field.press(key)
    await field.dragTo(field, { sourcePosition: { x: 25, y: 20 }, steps: 5 })
  })
  expect(saved).toBe('second\r\nfirst\r\n')
})

test('marks a gap in the feed after a pause and after the tab was hidden', async () => {
  await using etcd = connect()
  const page = await open(`${consoleOf()}#/keys?prefix=feed/`)
  const write = async (key: string): Promise<void> => {
    await sees(page, /^Live$/)
    await etcd.put(key, '')
    await page.getByRole('cell', { name: key }).waitFor()
  }
  const hide = (value: boolean) =>
    page.evaluate(`Object.defineProperty(document, 'hidden', { value: ${value}, configurable: true })
      document.dispatchEvent(new Event('visibilitychange'))`)
  await write('feed/1')
  await press(page, 'Pause')
  await page.getByText(/^Live$/).waitFor({ state: 'detached' })
  await press(page, 'Resume')
  await write('feed/2')
  await hide(true)
  await page.getByText(/^Live$/).waitFor({ state: 'detached' })
  await hide(false)
  await sees(page, /^Live$/)
  const rows = await page.locator('tbody td:first-child').allInnerTexts()
  const gap = expect.stringContaining('changes may be missing') as string
  expect(rows).toEqual([gap, 'feed/2', gap, 'feed/1'])
})

test('keeps the expanded keys and the scroll position when a key is added', async () => {
  await using etcd = connect()
  await concurrently(400, 100, (i) => etcd.put(`many/${100 + i}`, ''))
  const page = await open(`${consoleOf()}#/keys?search=many/`)
  const leaf = (name: string) => page.locator('.tree').getByRole('link', { name, exact: true })
  for (const last of ['299', '399', '499']) {
    await press(page, 'Show more')
    await leaf(last).waitFor()
  }
  await leaf('450').scrollIntoViewIfNeeded()
  const position = await leaf('450').boundingBox()
  await etcd.put('many/0', '')
  await leaf('0').waitFor()
  await until(async () => (await page.locator('.tree ul').last().innerText()) === '499')
  expect(await page.locator('.leaf').count()).toBe(401)
  expect(await leaf('450').boundingBox()).toEqual(position)
})

test('a session shows live values of permitted keys, and leaves nothing to the next user', async () => {
  await using own = await startCluster({ size: 1, flags: ['--bcrypt-cost=4'] })
  const endpoints = own.members[0]!.address
  await using setup = etcdClient({ endpoints })
  for (const name of ['root', 'ann', 'bob']) {
    await setup.users.add({ name, password: name })
    await setup.roles.add(name)
    await setup.users.grantRole({ user: name, role: name })
  }
  await setup.roles.grantPermission('ann', { keys: { prefix: '/ann/' }, access: 'readwrite' })
  await setup.roles.grantPermission('ann', { keys: '/single', access: 'read' })
  await setup.roles.grantPermission('ann', { keys: { prefix: '/shared/' }, access: 'read' })
  await setup.roles.grantPermission('ann', { keys: '/shared/hers', access: 'write' })
  await setup.auth.enable()
  await using root = etcdClient({ endpoints, user: { name: 'root', password: 'root' } })
  const url = `http://${endpoints}/console/`
  const page = await open(`${url}#/keys`)
  await signIn(page, 'ann')
  await page.getByRole('switch').check()
  for (const key of ['/single', '/ann/secret']) {
    await root.put(key, `old ${key}`)
    await page.goto(`${url}#/keys?key=${key}`)
    await sees(page, `old ${key}`)
    await root.put(key, `new ${key}`)
    await sees(page, `new ${key}`)
  }
  await sees(page, /^Live$/)
  await root.put('/shared/theirs', '')
  await root.delete('/shared/theirs')
  await page.goto(`${url}#/keys?prefix=/shared/&tab=deleted`)
  await press(page, 'Restore all')
  await press(page, 'Restore 1 key')
  await sees(page, '0 keys were restored; choose a prefix that you may write')
  await press(page, 'Cancel')
  await page.goto(`${url}#/keys?key=/ann/secret`)
  await press(page, 'New key')
  await page.getByRole('textbox', { name: 'Key' }).fill('/bob/secret')
  await page.getByLabel('New value').fill('draft')
  await press(page, 'Save')
  await sees(page, 'your roles do not permit it')

  const expire = () => root.users.changePassword({ name: 'ann', password: 'ann' })
  await expire()
  await signIn(page, 'ann')
  await page.getByLabel('New value').waitFor()
  expect(await page.getByLabel('New value').inputValue()).toBe('draft')
  await expire()
  await signIn(page, 'bob')
  await sees(page, '1 of 1')
  await page.getByRole('button', { name: 'Backup', disabled: true }).waitFor()
  expect(page.url() + (await page.content())).not.toContain('secret')
  await page.goto(`${url}#/keys?key=/bob/secret`)
  await Promise.all([page.waitForEvent('load'), press(page, 'Sign out')])
  await sees(page, 'requires authentication')
  expect(page.url() + (await page.title())).not.toContain('secret')
})

test('a user sees nothing of the previous sessions in the tab', async () => {
  await using own = await startCluster({ size: 1, flags: ['--bcrypt-cost=4'] })
  const { address, client } = own.members[0]!
  for (const name of ['root', 'bob']) {
    await client.users.add({ name, password: name })
    await client.roles.add(name)
    await client.users.grantRole({ user: name, role: name })
  }
  const url = `http://${address}/console/`
  const page = await openToEdit(`${url}#/keys`)
  await sees(page, /^Live$/)
  await client.put('secret', '')
  await page.getByRole('cell', { name: 'secret' }).waitFor()
  await press(page, 'New key')
  await page.getByLabel('New value').fill('draft')
  await client.auth.enable()
  await signIn(page, 'bob')
  await sees(page, 'You do not have access')
  expect(await page.content()).not.toMatch(/secret|New value/)

  await page.goto(`${url}#/keys?key=secret`)
  await follow(page, 'Cluster')
  await Promise.all([page.waitForEvent('load'), press(page, 'Sign out')])
  await signIn(page, 'root')
  await sees(page, '1 of 1')
  await page.goBack()
  expect(await page.evaluate('location.href + document.title')).not.toContain('secret')
})

test('warns before disarming a migration alarm', async () => {
  await using etcd = connect()
  const memberID = fromBigInt(0xc0ac_1234_5678_0003n)
  await etcd.raw.call('etcdserverpb.Maintenance/Alarm', { action: 1, memberID, alarm: 2 })
  const page = await openToEdit(consoleOf())
  await press(page, 'Disarm')
  await sees(page, 'both clusters then accept writes')
  await confirm(page, 'Disarm')
  expect(await etcd.alarms.list()).toEqual([])
})

test.each([
  [502, 'Disconnected from'],
  [403, 'This may be out of date'],
])(
  'marks the displayed data as stale when a reverse proxy returns HTTP %i',
  async (status, text) => {
    const page = await open(consoleOf())
    await sees(page, '3 of 3')
    await page.route('**/api/*', (route) =>
      route.fulfill({ status, contentType: 'text/html', body: '<h1>' }),
    )
    await sees(page, text)
  },
)

test('keeps the search text when a key is clicked immediately after typing', async () => {
  await using etcd = connect()
  await etcd.put('quick', 'found')
  const page = await open(`${consoleOf()}#/keys?search=q`)
  await page.locator('.leaf').waitFor()
  await page.clock.install({ time: 0 })
  await page.clock.pauseAt(3_600_000)
  await page.getByRole('searchbox').fill('qui')
  await follow(page, 'quick')
  await page.clock.resume()
  await sees(page, 'found')
  expect(await page.getByRole('searchbox').inputValue()).toBe('qui')
})

test('supports keyboard-only navigation to a key', async () => {
  await using etcd = connect()
  for (const key of ['kb/a/1', 'kb/b/wanted']) await etcd.put(key, `value of ${key}`)
  const page = await open(`${consoleOf()}#/keys`)
  await sees(page, 'kb/')
  await page.keyboard.type('/kb/')
  await sees(page, /^b\/$/)
  for (const key of ['Tab', 'ArrowDown', 'ArrowRight']) await page.keyboard.press(key)
  await sees(page, 'wanted')
  for (const key of ['ArrowDown', 'Enter']) await page.keyboard.press(key)
  await sees(page, 'value of kb/b/wanted')
})

test.each([
  ['light', 1280],
  ['dark', 375],
] as const)(
  'every view is accessible and fits the viewport (%s theme, %i px wide)',
  { timeout: 180_000 },
  async (colorScheme, width) => {
    await using etcd = connect()
    await writeSample(etcd, 0.02)
    const page = await open(consoleOf(), { colorScheme, viewport: { width, height: 800 } })
    for (const [view, text] of Object.entries({
      cluster: 'Reads',
      leases: 'Time to live',
      locks: 'Holder',
      usage: 'Prefix or key',
      activity: 'Busiest clients',
      'keys?tab=deleted': '/config/mailer/',
      'keys?key=/config/search/settings&tab=history': '+ "replicas"',
      'keys?key=/config/search/settings': 'Modified at',
    })) {
      await page.goto(`${consoleOf()}#/${view}`)
      await sees(page, text)
      await expectAccessible(page)
    }
    await page.getByRole('switch').check()
    await press(page, 'Edit')
    await expectAccessible(page)
  },
)

describe.runIf(isInstalled('nginx'))('behind nginx with a custom host name and path prefix', () => {
  const LOCATIONS = {
    plain: '',
    named: 'proxy_set_header Host $host:1;',
    small: 'client_max_body_size 200;',
    filtering: 'proxy_set_header X-Coracle-Console "";',
  }
  let proxy: { server: string }
  /**
   * Use a plain HTTP host other than localhost, so that the browser omits Sec-Fetch-Site. The host
   * name needs no DNS entry, because nginx is configured as the browser's proxy.
   */
  const openKeys = (location: keyof typeof LOCATIONS, query = '') =>
    open(`http://console.test/${location}/console/#/keys${query}`, { proxy })

  beforeAll(async () => {
    const directory = await mkdtemp(join(tmpdir(), 'coracle-test-'))
    const upstreams = [Number(new URL(consoleOf()).port)]
    const nginx = await startNginx(directory, upstreams, (listen, upstream) =>
      Object.entries(LOCATIONS).reduce(
        (all, [name, more]) =>
          `${all} location /${name}/ { proxy_pass http://${upstream}/; ${more} }`,
        `listen ${listen};`,
      ),
    )
    proxy = { server: `http://127.0.0.1:${nginx.ports[0]}` }
    await until(() =>
      fetch(`${proxy.server}/plain/version`).then(
        ({ ok }) => ok,
        () => false,
      ),
    )
    return async () => {
      await nginx[Symbol.asyncDispose]()
      await rm(directory, { recursive: true })
    }
  })

  test.each(['plain', 'named'] as const)(
    'shows live updates to a key (nginx configuration: %s)',
    async (location) => {
      await using etcd = connect()
      await etcd.put('proxied', 'before')
      const page = await openKeys(location, '?key=proxied')
      await sees(page, 'before')
      await etcd.put('proxied', 'afterwards')
      await sees(page, 'afterwards')
    },
  )

  test('shows why a request was rejected', async () => {
    await sees(await openKeys('filtering'), 'a proxy removes that header')
    const page = await openKeys('small', `?key=${'k'.repeat(200)}`)
    await sees(page, 'HTTP 413: Request Entity Too Large')
  })
})

test('the console reports a leader crash and recovers after the restart', async () => {
  const leader = await cluster.leader()
  const survivor = cluster.members.find((member) => member !== leader)!
  const [ofLeader, ofSurvivor] = [await open(consoleOf(leader)), await open(consoleOf(survivor))]
  await sees(ofLeader, '3 of 3')
  await follow(ofLeader, 'Keys')
  await sees(ofLeader, /^Live$/)
  await leader.kill()
  await sees(ofLeader, `Open on ${survivor.plan.name}`)
  await sees(
    ofSurvivor,
    new RegExp(
      `${leader.plan.name} has not responded for \\d+ s. The cluster works, and would not survive another loss.`,
    ),
  )
  await leader.restart()
  await sees(ofSurvivor, '3 of 3')
  await ofLeader.getByText('Disconnected').waitFor({ state: 'detached' })
  await sees(ofLeader, 'changes may be missing')
})
