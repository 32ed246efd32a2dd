/** Runs the service from "Running the key-value store with automatic membership" as separate processes. */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { freeAddresses, freePorts } from '@coracle/tooling-test-support'
import { certify } from '@coracle/tooling-test-support/certificates'
import { expect, onTestFinished, test } from 'vitest'
import { compileModules } from './example-projects.ts'

const run = promisify(execFile)
/** A signal that has only weak listeners would be collected, and never abort. */
const COLLECT_GARBAGE = [
  '--expose-gc',
  '--import',
  'data:text/javascript,setInterval(gc,1000).unref()',
]
const PATIENCE = { timeout: 90_000, interval: 200 }

/** Compiles the guide's files, with the `data.mts` for the given storage. */
function compileService(storage: 'file' | 'LevelDB'): Promise<string> {
  const replacements = storage === 'LevelDB' ? { 'data.mts': 'data-level.mts' } : {}
  return compileModules(['apps/docs/libraries/cluster-store.md'], replacements)
}

interface Pair {
  readonly keyText: string
  readonly text: string
  readonly modRevision: number
}
type Machine = Awaited<ReturnType<typeof createMachines>>[number]

async function createMachines(project: string) {
  const [addresses, ports] = [(await freeAddresses(3)).toSorted(), await freePorts(3)]
  const { key, cert } = certify('kv', '127.0.0.1')
  return await Promise.all(
    addresses.map(async (address, at) => {
      const cwd = join(project, `machine-${at}`)
      await mkdir(join(cwd, 'tls'), { recursive: true })
      for (const [name, pem] of Object.entries({ key, cert, ca: cert }))
        await writeFile(join(cwd, `tls/${name}.pem`), pem)
      const request = (path: string, init?: RequestInit) =>
        fetch(`http://127.0.0.1:${ports[at]}${path}`, init)
      const pairs = async () => (await (await request('/')).json()) as Pair[]
      const machine = {
        address,
        request,
        state: async () =>
          Object.fromEntries((await pairs()).map(({ keyText, text }) => [keyText, text])),
        /** Returns the revision of the write. */
        async setFlag(name: string): Promise<number> {
          const put = async () =>
            (await request(`/flags/${name}`, { method: 'PUT', body: 'on' })).ok
          await expect.poll(put, PATIENCE).toBe(true)
          return (await pairs()).find(({ keyText }) => keyText === `app/flags/${name}`)!.modRevision
        },
        rescue: (...args: string[]) => run(process.execPath, ['../rescue.mjs', ...args], { cwd }),
        bootstrap(founders: readonly string[]) {
          const env = { ADDRESS: address, FOUNDERS: founders.join() }
          const running = run(process.execPath, ['../bootstrap.mjs'], { cwd, env })
          onTestFinished(() => void running.child.kill('SIGKILL'))
          return running
        },
        metrics: async () => await (await request('/metrics')).text(),
        wipe: () => rm(join(cwd, 'data'), { recursive: true, force: true }),
        stop: (_signal: NodeJS.Signals): Promise<unknown[]> => Promise.resolve([]),
        start(founders: readonly string[]) {
          const env = { ADDRESS: address, FOUNDERS: founders.join(), PORT: `${ports[at]}` }
          const child = spawn(process.execPath, [...COLLECT_GARBAGE, '../service.mjs'], {
            cwd,
            env,
            stdio: 'ignore',
          })
          const exited = once(child, 'exit')
          machine.stop = (signal) => (child.kill(signal), exited)
          onTestFinished(async () => void (await machine.stop('SIGKILL')))
        },
      }
      return machine
    }),
  )
}

test(
  'the service grows from one member to three, and survives a killed leader and a wiped disk',
  { timeout: 400_000 },
  async () => {
    const machines = await createMachines(await compileService('file'))
    const addresses = machines.map(({ address }) => address)
    const flags: Record<string, string> = {}
    async function setFlag(machine: Machine, name: string): Promise<void> {
      await machine.setFlag(name)
      flags[`app/flags/${name}`] = 'on'
    }
    async function expectServing(running: readonly Machine[]): Promise<void> {
      const instances = running.map(({ address }) => [
        `app/instances/${address}`,
        expect.any(String),
      ])
      const expected = {
        ...flags,
        ...Object.fromEntries(instances),
        'app/reporter': expect.toBeOneOf(running.map(({ address }) => address)),
      }
      for (const { state } of running) await expect.poll(state, PATIENCE).toEqual(expected)
    }
    const expectTolerant = ({ metrics }: Machine) =>
      expect.poll(metrics, PATIENCE).toMatch(/^\S*tolerance\S* 1$/m)

    const [first, ...others] = machines as [Machine, Machine, Machine]
    await expect(others[0].bootstrap(addresses)).rejects.toThrow(`cluster on ${first.address}`)
    await first.bootstrap([first.address])
    await expect(first.bootstrap([first.address])).rejects.toThrow('already belongs to a cluster')
    first.start([first.address])
    await setFlag(first, 'alone')
    await expectServing([first])
    for (const machine of others) machine.start([first.address])
    await expectServing(machines)
    await expectTolerant(first)

    // The first member is the Raft leader, and holds the lock.
    await first.stop('SIGKILL')
    await setFlag(others[0], 'after-kill')
    await expectServing(others)

    await first.wipe()
    first.start(addresses)
    await expectServing(machines)
    await expectTolerant(first)
    expect(await others[0].stop('SIGTERM')).toEqual([0, null])
    await setFlag(first, 'after-wipe')
    await expectServing([first, others[1]])
  },
)

test.each(['file', 'LevelDB'] as const)(
  'the service is recovered and restored after quorum loss, without reusing revisions (%s storage)',
  { timeout: 400_000 },
  async (storage) => {
    const machines = await createMachines(await compileService(storage))
    const [first, ...others] = machines as [Machine, Machine, Machine]
    const addresses = machines.map(({ address }) => address)
    const startAll = () => machines.forEach((machine) => machine.start(addresses))
    const killAll = (all: Machine[]) => Promise.all(all.map((machine) => machine.stop('SIGKILL')))
    const backUp = async () => (await first.request('/backup', { method: 'POST' })).status

    for (const machine of others) machine.start(addresses)
    await first.bootstrap(addresses)
    first.start(addresses)
    for (const machine of machines) await machine.setFlag('saved')
    await expect.poll(first.metrics, PATIENCE).toMatch(/^\S*tolerance\S* 1$/m)
    for (const path of ['/backup', '/unknown']) expect((await first.request(path)).status).toBe(404)
    expect(await backUp()).toBe(200)
    const original = await first.setFlag('later')

    // A member that restarts without a quorum serves its flags. Its backup fails harmlessly.
    await killAll(machines)
    await Promise.all(others.map(({ wipe }) => wipe()))
    first.start(addresses)
    await expect.poll(first.state, PATIENCE).toHaveProperty(['app/flags/saved'])
    expect(await backUp()).toBe(503)
    expect(await first.stop('SIGTERM')).toEqual([0, null])

    await first.rescue('recover')
    startAll()
    const recovered = await others[0].setFlag('recovered')
    expect(recovered).toBeGreaterThan(original + 1e9)
    expect(await others[0].state()).toHaveProperty(['app/flags/later'])

    await killAll(machines)
    await first.wipe()
    // The bootstrap must not ignore members that are down, because they may have the data.
    const mistake = first.bootstrap(addresses)
    let log = ''
    mistake.child.stderr!.on('data', (text) => (log += text))
    await expect.poll(() => log, PATIENCE).toContain('waiting for all founders')
    mistake.child.kill('SIGKILL')
    await expect(mistake).rejects.toMatchObject({ signal: 'SIGKILL' })

    await Promise.all(machines.map(({ wipe }) => wipe()))
    await first.rescue('restore', 'kv.backup')
    startAll()
    expect(await others[0].setFlag('restored')).toBeGreaterThan(recovered)
    const flags = Object.keys(await others[0].state()).filter((key) => key.includes('/flags/'))
    expect(flags.toSorted()).toEqual(['app/flags/restored', 'app/flags/saved'])
  },
)

test('a removed member exits without a failure', { timeout: 200_000 }, async () => {
  const project = await compileService('file')
  const file = join(project, 'service.mjs')
  const leave = "process.on('SIGUSR2', () => kv.member.remove(kv.node.id).catch(() => {}))\n$&"
  await writeFile(file, (await readFile(file, 'utf8')).replace('const failure =', leave))
  const machines = await createMachines(project)
  const addresses = machines.map(({ address }) => address)
  const [first, ...others] = machines as [Machine, Machine, Machine]
  for (const other of others) other.start(addresses)
  await first.bootstrap(addresses)
  first.start(addresses)
  await first.setFlag('ready')
  expect(await first.stop('SIGUSR2')).toEqual([0, null])
})
