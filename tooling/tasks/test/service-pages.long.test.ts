/**
 * End-to-end tests for the code in the embedded server's tutorial and production guide, and for the
 * bootstrap of the replicated service.
 */
import { type ChildProcess, exec, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { freePorts } from '@coracle/tooling-test-support'
import { expect, onTestFailed, onTestFinished, test } from 'vitest'
import { findBlocks } from '../markdown.js'
import { stripTypes } from '../strip-types.js'
import { readPageWithExamples } from './example-files.ts'
import { installedBy, projectWith, readPage, root } from './example-projects.ts'

const POLLING = { timeout: 60_000, interval: 200 }
const LONG = { timeout: 240_000 }
const MEMBERS = [0, 1, 2]
/**
 * Extra routes for tests. `/reported` fails until the schedule has run. `/slow` waits for SIGTERM
 * and then runs a transaction. The test polls `/arrived` to confirm that the server received the
 * `/slow` request.
 */
const SLOW_ROUTES = `let arrived
const routes = {
  'GET /reported': () => db.read(async ({ reports }) => (await reports.list())[0].key),
  'GET /arrived': () => arrived.toString(),
  async 'POST /slow'() {
    arrived = true
    await once(process, 'SIGTERM')
    await new Promise(setImmediate)
    return await db.transaction(placeOrder)
  },`

const REMOVE_ON_SIGNAL = `process.on('SIGUSR2', () => {
  const member = typeof replica === 'undefined' ? server.member : replica
  member.remove(member.health().id).catch(() => {})
})`

/**
 * Writes a documentation page's code examples to a temporary project. Patches the examples to add
 * test routes and shorten their timer intervals.
 */
async function prepare(page: string, files: readonly string[]): Promise<string> {
  const cwd = await projectWith(installedBy(page))
  const programs: string[] = findBlocks(page, ['ts', 'js']).map(stripTypes)
  expect(programs).toHaveLength(files.length)
  for (const [at, code] of programs.entries())
    await writeFile(
      join(cwd, files[at]!),
      code
        .replace('startEmbedded({', '$& tickMs: 40,')
        .replace('backup: {', '$& intervalMs: 200,')
        .replace('@hourly', '*/2 * * * * *')
        .replace('const routes = {', SLOW_ROUTES)
        .replace('const failure =', `${REMOVE_ON_SIGNAL}\n$&`),
    )
  return cwd
}

function start(args: string[], options: { cwd: string; env?: NodeJS.ProcessEnv }): ChildProcess {
  const child = spawn(process.execPath, args, {
    ...options,
    stdio: ['ignore', 'ignore', 'pipe'],
  })
  let log = ''
  child.stderr.on('data', (chunk) => (log += chunk))
  onTestFailed(() => console.error(log))
  onTestFinished(async () => void (await stop(child, 'SIGKILL')))
  return child
}

/** Sends a signal to the child, waits for it to exit and returns its exit code. */
async function stop(child: ChildProcess, signal: NodeJS.Signals): Promise<number | null> {
  if (child.kill(signal)) await once(child, 'exit')
  return child.exitCode
}

/** Retries a request until it succeeds, and returns the response body. */
async function fetchText(
  port: number,
  request: string,
  headers: Record<string, string> = {},
): Promise<string> {
  const [method = '', path = ''] = request.split(' ')
  let body = ''
  const send = async (): Promise<number> => {
    const response = await fetch(`http://127.0.0.1:${port}${path}`, { method, headers })
    body = await response.text()
    return response.status
  }
  await expect.poll(send, POLLING).toBe(200)
  return body.trim()
}

/** Waits until the database's latest write is backed up. */
async function awaitBackup(clientPort: number, database: string): Promise<void> {
  const fetchFirst = async (range: object): Promise<{ value: string; mod_revision: string }> => {
    const request = { method: 'POST', body: JSON.stringify(range) }
    const response = await fetch(`http://127.0.0.1:${clientPort}/v3/kv/range`, request)
    return JSON.parse(await response.text()).kvs[0]
  }
  const keys = { key: btoa(`${database}/`), range_end: btoa(`${database}0`) }
  const latest = await fetchFirst({ ...keys, sort_target: 'MOD', sort_order: 'DESCEND' })
  const fetchSaved = async (): Promise<number> =>
    JSON.parse(atob((await fetchFirst({ key: btoa('.coracle/backup/status') })).value)).revision
  await expect.poll(fetchSaved, POLLING).toBeGreaterThanOrEqual(Number(latest.mod_revision))
}

test('the tutorial service recovers from a crash and an accidental deletion', LONG, async () => {
  const [peers, clients, web] = [await freePorts(3), await freePorts(3), await freePorts(3)]
  const ports: Record<string, number[]> = { 71: peers, 72: clients, 81: web }
  const page = readPage('apps/docs/libraries/embedded-tutorial.md')
    .replaceAll(
      /(\d\d)00 \+ (\w+)/g,
      (_, kind: string, n: string) => `[${ports[kind]!.join()}][${n} - 1]`,
    )
    .replaceAll(':7201', `:${clients[0]}`)
  const cwd = await prepare(page, ['notes.mjs'])
  const startMember = (at: number): ChildProcess => start(['notes.mjs', `${at + 1}`], { cwd })

  const first = MEMBERS.map(startMember)
  expect(await fetchText(web[0]!, 'PUT /milk')).toBe('milk')
  for (const port of web) expect(await fetchText(port, 'GET /')).toBe('milk')
  await stop(first[0]!, 'SIGKILL')
  expect(await fetchText(web[1]!, 'PUT /oars')).toBe('milk oars')
  first[0] = startMember(0)
  expect(await fetchText(web[0]!, 'GET /')).toBe('milk oars')

  const coracle = `"${process.execPath}" "${join(root, 'apps/kv-server/dist/main.js')}"`
  const [, putBack] = /^coracle (backup put-back .*\n.*)/m.exec(page)!
  await awaitBackup(clients[0]!, 'app')
  const before = new Date().toISOString()
  expect(await fetchText(web[2]!, 'DELETE /oars')).toBe('milk')
  await promisify(exec)(`${coracle} ${putBack} --yes`, { cwd, env: { before } })
  expect(await fetchText(web[0]!, 'GET /')).toBe('milk oars')
  expect(await Promise.all(first.map((child) => stop(child, 'SIGINT')))).toEqual([0, 0, 0])
})

test(
  "the production guide's example keeps its data after a restart, a backup restore and recovery from quorum loss",
  LONG,
  async () => {
    const [peers, clients, web] = [await freePorts(3), await freePorts(3), await freePorts(3)]
    const page = readPageWithExamples('apps/docs/libraries/embedded-production.md')
    const cwd = await prepare(page, ['service.mjs', 'rescue.mjs'])
    await writeFile(join(cwd, 'backup.key'), '5a'.repeat(32))
    const founders = peers.map((port) => `127.0.0.1:${port}`)
    const optionsOf = (at: number) => ({
      cwd,
      env: {
        ADDRESS: founders[at],
        FOUNDERS: founders.join(),
        SECRET: 's'.repeat(32),
        DATA: `data-${at}`,
        ARCHIVE: 'archive',
        KEY_FILE: 'backup.key',
        PORT: `${web[at]}`,
        CLIENTS: `127.0.0.1:${clients[at]}`,
      },
    })
    const startMember = (at: number): ChildProcess => start(['service.mjs'], optionsOf(at))
    const order = (at: number, key: string): Promise<string> =>
      fetchText(web[at]!, 'POST /orders', { 'idempotency-key': key })

    let processes = MEMBERS.map(startMember)
    for (const port of web) await fetchText(port, 'GET /ready')
    const id = await order(0, 'first')
    expect(await fetchText(web[0]!, 'GET /reported')).toMatch(/\.000Z$/)

    const slow = fetch(`http://127.0.0.1:${web[0]}/slow`, { method: 'POST' })
    await fetchText(web[0]!, 'GET /arrived')
    expect(await stop(processes[0]!, 'SIGTERM')).toBe(0)
    const { status, headers } = await slow
    expect([status, headers.get('connection')]).toEqual([200, 'close'])
    expect(await order(1, 'first')).toBe(id)
    processes[0] = startMember(0)
    expect(await fetchText(web[0]!, 'GET /orders')).toBe('2')
    await awaitBackup(clients[0]!, 'shop')
    const metrics = await fetchText(web[0]!, 'GET /metrics')
    for (const name of page.match(/coracle_\w+/g)!) expect(metrics).toContain(`# TYPE ${name} `)

    const rescue = (args: readonly string[], env = {}) =>
      promisify(execFile)(process.execPath, ['rescue.mjs', ...args], {
        cwd,
        env: { ...optionsOf(0).env, ...env },
      })
    const unused = { DATA: 'unused' }
    await expect(rescue(['restore'], { ...unused, KEY_FILE: undefined })).rejects.toThrow(
      'encrypted',
    )
    await expect(rescue(['restore', ''], unused)).rejects.toThrow('invalid Date')
    for (const args of ['restore 2026-12-24 17:59', 'recover 4711'])
      await expect(rescue(args.split(' '), unused)).rejects.toThrow('Error: usage')

    for (const [action, emptied, restarted] of [
      ['restore', MEMBERS, MEMBERS],
      ['recover', [1, 2], [0]],
    ] as const) {
      expect(await Promise.all(processes.map((child) => stop(child, 'SIGTERM')))).toEqual([0, 0, 0])
      for (const at of emptied) await rename(join(cwd, `data-${at}`), join(cwd, `${action}-${at}`))
      await rescue([action])
      processes = restarted.map(startMember)
      for (const at of restarted) expect(await fetchText(web[at]!, 'GET /orders')).toBe('2')
    }
  },
)

test.each([
  ['embedded-production', ['service.mjs', 'rescue.mjs'], 'POST /orders'],
  ['cluster-deployment', ['restore.mjs', 'recover.mjs', 'service.mjs'], 'GET /next'],
])(
  'the cluster of %s.md is created once, and a removed member exits without a failure',
  LONG,
  async (name, files, write) => {
    const [peers, clients, web] = [await freePorts(3), await freePorts(3), await freePorts(3)]
    const installs = 'npm install $(pnpm vendor replica)'
    const page = readPageWithExamples(`apps/docs/libraries/${name}.md`)
    const cwd = await prepare(`${page}\n${installs}`, files)
    const addresses = peers.map((port) => `127.0.0.1:${port}`).toSorted()
    const optionsOf = (at: number) => ({
      cwd,
      env: {
        ADDRESS: addresses[at],
        MEMBERS: addresses.join(),
        SECRET: 's'.repeat(32),
        DATA: `data-${at}`,
        ARCHIVE: 'archive',
        PORT: `${web[at]}`,
        CLIENTS: `127.0.0.1:${clients[at]}`,
        ADMIN_PORT: `${clients[at]}`,
      },
    })
    const bootstrap = (at: number) =>
      promisify(execFile)(process.execPath, ['service.mjs', 'bootstrap'], optionsOf(at))
    const startService = (at: number) => start(['service.mjs'], optionsOf(at))
    await expect(bootstrap(1)).rejects.toThrow(`bootstrap the cluster on ${addresses[0]}`)

    // Neither a mount point nor a service that was started too early counts as data.
    await mkdir(join(cwd, 'data-0/lost+found'), { recursive: true })
    const [early, , last] = MEMBERS.map(startService)
    let log = ''
    early!.stderr!.on('data', (text) => (log += text))
    await expect.poll(() => log, POLLING).toContain('run the bootstrap step here')
    await stop(early!, 'SIGTERM')
    await bootstrap(0)
    await expect(bootstrap(0)).rejects.toThrow('already belongs to a cluster')

    const first = startService(0)
    for (const port of web) await fetchText(port, 'GET /ready')
    await stop(first, 'SIGKILL')
    await fetchText(web[1]!, write)

    startService(0)
    for (const port of web) await fetchText(port, 'GET /ready')
    expect(await stop(last!, 'SIGUSR2')).toBe(0)
  },
)
