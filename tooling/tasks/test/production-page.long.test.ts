/** Follows "Running the key-value store in production" with separate processes. */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { copyFile, readFile, readlink, rename, symlink, writeFile } from 'node:fs/promises'
import { get as httpGet } from 'node:http'
import { join } from 'node:path'
import { isInstalled } from '@coracle/tooling-test-support'
import { describe, expect, test } from 'vitest'
import { projectWith } from './example-projects.ts'
import { command, createSite, type Machine, PATIENCE, unit } from './production-machines.ts'

const LONG = { timeout: 400_000 }
const PUT = '--data-binary'
const GET = "with-body '127.0.0.1:8080/value"

interface Status {
  readonly leader: string | null
  readonly membership: { voters: string[]; peers: { id: string; address: string }[] }
}

const responds = (machine: Machine, script: string, text: string): Promise<void> =>
  expect.poll(() => machine.run(script), PATIENCE).toBe(text)
const ready = (machine: Machine) => responds(machine, command('/ready'), 'ready')
const put = (machine: Machine, key: string) =>
  responds(machine, command(PUT, { greeting: key }), 'stored')
const get = (machine: Machine, key: string, value = 'hello') =>
  responds(machine, command(GET, { greeting: key }), value)
const statusOf = async (machine: Machine) =>
  JSON.parse(await machine.run(command('/status'))) as Status

async function leaderOf(machines: readonly Machine[]): Promise<Machine> {
  const { leader } = await statusOf(machines[0]!)
  const found = machines.find(({ id }) => id === leader)
  if (found === undefined) throw new Error('the first machine knows no current leader')
  return found
}

async function awaitLeader(machines: readonly Machine[]): Promise<Machine> {
  let leader!: Machine
  await expect.poll(async () => (leader = await leaderOf(machines)), PATIENCE).toBeDefined()
  return leader
}

/** Retries a command on the current leader until it has succeeded. */
async function onLeader(machines: readonly Machine[], script: string): Promise<void> {
  await expect.poll(async () => (await leaderOf(machines)).run(script), PATIENCE).toBeDefined()
}

async function deploy(machines: readonly Machine[]): Promise<void> {
  for (const machine of machines) machine.start()
  for (const machine of machines) await ready(machine)
  for (const machine of machines) await machine.configure(machines)
}

async function startJoining(machine: Machine, id: string, others: Machine[]): Promise<void> {
  machine.id = id
  for (const each of [...others, machine]) await each.configure([...others, machine])
  machine.start()
}

/** Sends requests over keep-alive connections, until the process closes them. Returns the distinct responses. */
async function keepBusy({ id, port }: Machine): Promise<string[]> {
  const responses = new Set<string>()
  const url = `http://127.0.0.1:${port}/value?key=busy-${id}&value=hello`
  const lane = async (): Promise<void> => {
    for (;;) responses.add(await (await fetch(url, { method: 'POST' })).text())
  }
  await Promise.allSettled([lane(), lane(), lane()])
  return [...responses]
}

test.runIf(isInstalled('systemd-analyze'))('systemd accepts the unit', async () => {
  const path = join(await projectWith([]), 'kv.service')
  // The program must exist, and this Node may be outside systemd's search path.
  await writeFile(path, unit.replace('ExecStart=node ', `ExecStart=${process.execPath} `))
  const { status, stderr } = spawnSync('systemd-analyze', ['verify', path], { encoding: 'utf8' })
  expect({ status, stderr }).toEqual({ status: 0, stderr: '' })
})

describe.runIf(['sh', 'curl', 'openssl'].every(isInstalled))("the page's commands", () => {
  test('restart members, renew certificates, replace a lost disk and restore', LONG, async () => {
    const site = await createSite()
    const [a, b, c] = site.machines
    const machines = [a, b, c]
    await deploy(machines)

    for (const machine of machines) {
      await put(machine, machine.id)
      const client = keepBusy(machine)
      await get(machine, `busy-${machine.id}`)
      expect(await machine.stop('SIGTERM')).toEqual([0, null])
      expect((await client).join()).not.toContain('STOPPED')
      machine.start()
      await ready(machine)
    }
    // A member may have waited for another one that was slow to start.
    for (const { stderr } of machines) expect(stderr).not.toMatch(/Error|\[(?!BOOTSTRAP_BLOCKED)/)

    const renew = command('/renew-tls')
    for (const usage of ['serverAuth', 'clientAuth']) {
      await a.certify(`-addext extendedKeyUsage=${usage}`)
      await expect(a.run(renew)).rejects.toThrow('certificate purpose')
    }
    await a.certify()
    const first = await readFile(join(a.cwd, 'tls/ca.pem'), 'utf8')
    const second = await site.createCa('second')
    for (const step of ['trust', 'reissue', 'distrust'])
      for (const machine of machines) {
        if (step === 'reissue') await machine.certify()
        await writeFile(
          join(machine.cwd, 'tls/ca.pem'),
          step === 'distrust' ? second : first + second,
        )
        expect(await machine.run(renew)).toMatch(/renewed$/)
      }

    // The replacement trusts only the second CA, so it also shows that the renewal worked.
    await c.stop('SIGKILL')
    await c.wipe()
    for (let starts = 0; starts < 2; starts++) {
      c.stderr = ''
      c.start()
      expect(await c.exited).toEqual([1, null])
      expect(c.stderr).toMatch(/lost entries.*replace this member/)
    }
    await c.wipe()
    await startJoining(c, 'd', [a, b])
    await onLeader([a, b], command('/replace'))
    for (const line of [
      /^a started at /m,
      /^a (became leader|follows \w) at/m,
      /membership a b d$/m,
    ])
      await expect.poll(() => a.stdout, PATIENCE).toMatch(line)
    await a.stop('SIGKILL')
    await put(c, 'saved')
    for (const key of 'abc') await get(c, key)

    await responds(b, command('/backup'), 'saved')
    await put(b, 'later')
    const restore = command('restore.mts').replace(/\S+Z$/, new Date().toISOString())
    for (const machine of machines) await machine.stop('SIGKILL')
    for (const machine of [a, c]) {
      await machine.wipe()
      await expect(machine.run(restore)).rejects.toThrow('ENOENT')
      expect(existsSync(join(machine.cwd, 'data/raft'))).toBe(false)
      await copyFile(join(b.cwd, 'kv.backup'), join(machine.cwd, 'kv.backup'))
    }
    await b.wipe()
    for (const machine of machines) await machine.run(restore)
    for (const machine of machines) machine.start()
    for (const machine of machines) await get(machine, 'saved')
    await get(a, 'later', '')
  })

  test('grow, shrink, move and recover a cluster', LONG, async () => {
    const [a, b, c, d, e] = (await createSite()).machines
    const add = ({ id, printed }: Machine) =>
      command('/add', { 'id=e': `id=${id}`, '10.0.0.5:7000': printed })
    let machines = [a, b, c]
    await deploy(machines)
    await put(a, 'first')

    for (const machine of [d, e]) {
      await startJoining(machine, machine.id, machines)
      await onLeader(machines, add(machine))
      machines.push(machine)
    }
    await expect.poll(async () => (await statusOf(a)).membership.voters, PATIENCE).toHaveLength(5)

    const spares: Machine[] = []
    for (const isLeader of [true, false]) {
      await ready(machines[0]!)
      const leader = await awaitLeader(machines)
      const removed = isLeader ? leader : machines.find((machine) => machine !== leader)!
      await onLeader(machines, command('/remove', { 'id=e': `id=${removed.id}` }))
      // Exit code 0 keeps systemd from restarting it.
      expect(await removed.exited).toEqual([0, null])
      await removed.wipe()
      machines = machines.filter((machine) => machine !== removed)
      spares.push(removed)
    }

    const [from, survivor, lost] = machines as [Machine, Machine, Machine]
    const to = spares[0]!
    await from.stop('SIGTERM')
    await rename(join(from.cwd, 'data/raft'), join(to.cwd, 'data/raft'))
    to.id = from.id
    for (const machine of [to, survivor, lost]) await machine.configure([to, survivor, lost])
    to.start()
    await expect
      .poll(async () => (await statusOf(survivor)).membership.peers, PATIENCE)
      .toContainEqual({ id: to.id, address: to.address })
    await put(to, 'moved')
    await get(survivor, 'moved')

    for (const machine of [to, lost]) await machine.stop('SIGKILL')
    for (const machine of [to, lost]) await machine.wipe()
    expect(await statusOf(survivor)).toMatchObject({
      lastTerm: expect.any(Number),
      lastIndex: expect.any(Number),
    })
    await survivor.stop('SIGTERM')
    const flag = '--discard-other-members'
    for (const args of ['', '--help', `${flag} --help`])
      await expect(survivor.run(command(flag, { [flag]: args }))).rejects.toThrow('Error: usage')
    await survivor.run(command('recover.mts'))
    survivor.start()
    await ready(survivor)
    await startJoining(lost, 'f', [survivor])
    await onLeader([survivor], add(lost))
    for (const key of ['first', 'moved']) await get(lost, key)
  })

  test('reject an invalid configuration, and name a missing member', LONG, async () => {
    const [a] = (await createSite()).machines
    async function expectFailure(error: string): Promise<void> {
      a.stderr = ''
      a.start()
      expect(await a.exited).toEqual([1, null])
      expect(a.stderr).toContain(error)
    }
    for (const [members, error] of [
      ['a=10.0.0.1:7000,', 'expected ID=HOST:PORT'],
      ['a=10.0.0.1', 'expected ID=HOST:PORT'],
      ['a=10.0.0.1:7000;b=10.0.0.2:7000', 'expected ID=HOST:PORT'],
      ['a=10.0.0.1:7000,b=10.0.0.1:7000', 'duplicate address'],
      ['a=10.0.0.1:7000,a=10.0.0.2:7000', 'duplicate id'],
      ['b=10.0.0.2:7000', 'must list ID'],
    ] as const) {
      await a.configure(members)
      await expectFailure(error)
    }
    await a.configure()
    expect(existsSync(join(a.cwd, 'data/raft'))).toBe(false)

    await symlink('unmounted/raft', join(a.cwd, 'data/raft'))
    await expectFailure('data/raft')
    expect(await readlink(join(a.cwd, 'data/raft'))).toBe('unmounted/raft')
    await a.wipe()

    await copyFile(join(a.cwd, '../ca-key.pem'), join(a.cwd, 'tls/key.pem'))
    await expectFailure('key values mismatch')
    await a.certify()

    a.start()
    await expect.poll(() => a.stderr, PATIENCE).toContain('node a waits for b and c')
    await a.stop('SIGTERM')
    a.id = 'b'
    await a.configure()
    await expectFailure('belongs to node a, not to b')
  })

  test('reject mistyped requests, and expose only the metrics', LONG, async () => {
    const machines = (await createSite()).machines.slice(0, 3)
    await deploy(machines)
    const leader = await awaitLeader(machines)
    const [follower, stopped] = machines.filter((each) => each !== leader) as [Machine, Machine]
    await expect(follower.run(command('/add'))).rejects.toThrow(/NOT_LEADER .*\(leader: [abc]\)/)

    const replace = (old: Machine, address: string) =>
      command('/replace', { 'old=c': `old=${old.id}`, '10.0.0.3:7000': address })
    await stopped.stop('SIGTERM')
    for (const [script, error] of [
      [`${replace(stopped, stopped.printed).replaceAll("'", '')}; wait $!; false`, 'id is missing'],
      [replace(stopped, '10.0.0.3'), 'expected ID=HOST:PORT'],
      [replace(stopped, follower.printed), `is the address of ${follower.id}`],
      [replace(follower, '10.0.0.4:7000'), `${follower.id} is running`],
      [replace(leader, '10.0.0.4:7000'), `${leader.id} is running`],
      [command('/remove', { '?id=e': '' }), 'id is missing'],
      [command('/remove', { '/remove': '/delete' }), 'not found'],
      [command(PUT, { hello: "''" }), 'pass the value'],
      [command(PUT, { greeting: 'greeting&value=other' }), 'pass the value'],
    ] as const)
      await expect.poll(() => leader.run(script).catch(String), PATIENCE).toContain(error)
    expect((await statusOf(leader)).membership.peers).toHaveLength(3)
    await expect
      .poll(() => leader.run(command('/remove')).catch(String), PATIENCE)
      .toContain('MEMBERSHIP_CHANGE_REFUSED e is not a member\n')

    const url = `http://127.0.0.1:${leader.port}/value?key=large`
    const bytes = Buffer.alloc(1024 * 1024, 0xff)
    const write = async (body: Buffer) => (await fetch(url, { method: 'POST', body })).status
    await expect.poll(() => write(bytes), PATIENCE).toBe(200)
    expect(await write(Buffer.alloc(bytes.length + 1))).toBe(400)
    expect(bytes.equals(Buffer.from(await (await fetch(url)).arrayBuffer()))).toBe(true)

    const readWith = (headers: Record<string, string>) =>
      new Promise((resolve, reject) => {
        httpGet(url, { headers }, (response) => resolve(response.resume().statusCode)).on(
          'error',
          reject,
        )
      })
    for (const host of ['rebound.example', '127.0.0.1.rebound.example'])
      expect(await readWith({ host: `${host}:${leader.port}` })).toBe(403)
    expect(await readWith({ origin: 'http://page.example' })).toBe(403)
    expect(await readWith({ host: `localhost:${leader.port}` })).toBe(200)

    const scrape = (path: string) => fetch(`http://127.0.0.1:${leader.metricsPort}${path}`)
    expect(await (await scrape('/metrics')).text()).toMatch(/^coracle_raft_voters 3$/m)
    expect((await scrape('/status')).status).toBe(404)
  })

  test('create data directories that start under cluster', LONG, async () => {
    const [a, b, c] = (await createSite()).machines
    const machines = [a, b, c]
    await deploy(machines)
    await put(a, 'app/flags/before')
    for (const machine of machines) await machine.stop('SIGTERM')

    const FOUNDERS = machines.map(({ address }) => address).join()
    const startService = (machine: Machine) =>
      machine.start(['../service.mjs'], {
        ADDRESS: machine.address,
        FOUNDERS,
        PORT: `${machine.port}`,
      })
    const poll = ({ port }: Machine, path: string, method = 'GET') =>
      expect.poll(
        async () => (await fetch(`http://127.0.0.1:${port}${path}`, { method })).text(),
        PATIENCE,
      )
    machines.forEach(startService)
    await poll(b, '/flags/after', 'PUT').toBe('saved\n')
    for (const machine of machines)
      for (const name of ['before', 'after'])
        await poll(machine, '/').toContain(`app/flags/${name}`)

    // From now on, a lost disk needs no operator.
    await c.stop('SIGKILL')
    await c.wipe()
    startService(c)
    await poll(c, '/').toContain('app/flags/before')
    await poll(c, '/metrics').toMatch(/^\S*tolerance\S* 1$/m)
    await a.stop('SIGKILL')
    await poll(c, '/flags/replaced', 'PUT').toBe('saved\n')
  })
})
