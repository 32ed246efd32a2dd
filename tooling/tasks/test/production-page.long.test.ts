/** Follows "Running the key-value store in production" with three processes. */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { freeAddresses, freePorts } from '@coracle/tooling-test-support'
import { type Certified, certify } from '@coracle/tooling-test-support/certificates'
import { expect, onTestFinished, test } from 'vitest'
import { compileModules } from './example-projects.ts'

const run = promisify(execFile)
const PATIENCE = { timeout: 90_000, interval: 200 }
const PAGES = ['apps/docs/operate/production.md', 'apps/docs/operate/key-value-store.md']

async function createMachines() {
  const project = await compileModules(PAGES, 'the core packages')
  const [addresses, ports] = [await freeAddresses(3), await freePorts(3)]
  const machines = addresses.map((address, at) => {
    const cwd = join(project, `machine-${at}`)
    const env = (): NodeJS.ProcessEnv => ({
      ID: machine.id,
      MEMBERS: machines.map((each) => `${each.id}=${each.address}`).join(),
      ADDRESS: address,
      FOUNDERS: addresses.join(),
      PORT: `${ports[at]}`,
    })
    const machine = {
      id: 'abc'[at]!,
      address,
      cwd,
      stderr: '',
      stop: (_signal: NodeJS.Signals): Promise<unknown[]> => Promise.resolve([]),
      start: (...flags: string[]) => machine.spawn('../member.mjs', ...flags),
      /** Resolves with the exit code and the signal. */
      spawn(...args: string[]): Promise<unknown[]> {
        const child = spawn(process.execPath, args, { cwd, env: env() })
        child.stderr.on('data', (text) => (machine.stderr += text))
        const exited = once(child, 'close')
        machine.stop = (signal) => (child.kill(signal), exited)
        onTestFinished(async () => void (await machine.stop('SIGKILL')))
        return exited
      },
      async call(method: string, path: string): Promise<string> {
        return await (await fetch(`http://127.0.0.1:${ports[at]}${path}`, { method })).text()
      },
      responds: (method: string, path: string, text: string): Promise<void> =>
        expect.poll(() => machine.call(method, path), PATIENCE).toBe(text),
      async install({ key, cert }: Certified, ca: string): Promise<void> {
        await mkdir(join(cwd, 'tls'), { recursive: true })
        for (const [name, pem] of Object.entries({ key, cert, ca }))
          await writeFile(join(cwd, `tls/${name}.pem`), pem)
      },
      wipe: () => rm(join(cwd, 'data'), { recursive: true }),
      restore: (...args: string[]) =>
        run(process.execPath, ['../restore.mjs', ...args], { cwd, env: env() }),
    }
    return machine
  })
  return machines
}

/** Sends requests over a keep-alive connection, until the process closes it. */
async function keepBusy(machine: Awaited<ReturnType<typeof createMachines>>[number]) {
  const lane = async (): Promise<void> => {
    for (;;) await machine.call('POST', `/value?key=busy-${machine.id}&value=on`)
  }
  await Promise.allSettled([lane(), lane(), lane()])
}

test(
  'the program survives a rolling restart, a certificate renewal, a lost disk and a restore',
  { timeout: 400_000 },
  async () => {
    const machines = await createMachines()
    const [a, b, c] = [machines[0]!, machines[1]!, machines[2]!]
    const [first, second] = [certify('first', '127.0.0.1'), certify('second', '127.0.0.1')]
    const ready = (machine: typeof a) => machine.responds('GET', '/ready', 'ready')
    const put = (machine: typeof a, key: string) =>
      machine.responds('POST', `/value?key=${key}&value=on`, 'stored')
    const get = (machine: typeof a, key: string, value: string) =>
      machine.responds('GET', `/value?key=${key}`, value)

    for (const machine of machines) await machine.install(first, first.cert)
    const firstRuns = machines.map((machine) => machine.start('--first-start'))
    for (const machine of machines) await ready(machine)

    const restarts = []
    for (const machine of machines) {
      await put(machine, machine.id)
      const client = keepBusy(machine)
      await get(machine, `busy-${machine.id}`, 'on')
      await machine.stop('SIGTERM')
      await client
      restarts.push(machine.start())
      await ready(machine)
    }
    // Windows has no SIGTERM, and kills the process instead.
    if (process.platform !== 'win32')
      expect(await Promise.all(firstRuns)).toEqual(machines.map(() => [0, null]))
    expect(machines.map(({ stderr }) => stderr).join('')).toBe('')

    for (const [identity, ca] of [
      [first, first.cert + second.cert],
      [second, first.cert + second.cert],
      [second, second.cert],
    ] as const)
      for (const machine of machines) {
        await machine.install(identity, ca)
        expect(await machine.call('POST', '/renew-tls')).toBe('renewed')
      }

    // The replacement trusts only the second certificate, so it also shows that the renewal worked.
    await c.stop('SIGKILL')
    await c.wipe()
    expect(await c.start()).toEqual([1, null])
    expect(c.stderr).toContain('createIfMissing')
    c.id = 'd'
    restarts.push(c.start('--join'))
    const replace = `/replace?old=c&id=d&address=${c.address}`
    await expect
      .poll(async () => [await a.call('POST', replace), await b.call('POST', replace)], PATIENCE)
      .toContain('replaced')
    await a.stop('SIGKILL')
    await put(c, 'saved')
    for (const key of 'abc') await get(c, key, 'on')

    await b.responds('POST', '/backup', 'saved')
    await put(b, 'later')
    const time = new Date().toISOString()
    for (const machine of machines) await machine.stop('SIGKILL')
    for (const machine of machines) {
      await machine.wipe()
      await expect(machine.restore('mistyped', time)).rejects.toThrow('ENOENT')
      expect(existsSync(join(machine.cwd, 'data'))).toBe(false)
      await machine.restore(join(b.cwd, 'kv.backup'), time)
      restarts.push(machine.start())
    }
    for (const machine of machines) await get(machine, 'saved', 'on')
    await get(a, 'later', '')
    expect(await a.call('GET', '/metrics')).toMatch(/^coracle_raft_voters 3$/m)
  },
)

test('the data directories start under cluster', { timeout: 400_000 }, async () => {
  const machines = await createMachines()
  const [a, b, c] = [machines[0]!, machines[1]!, machines[2]!]
  const identity = certify('kv', '127.0.0.1')
  for (const machine of machines) await machine.install(identity, identity.cert)
  const runs = machines.map((machine) => machine.start('--first-start'))
  for (const machine of machines) await machine.responds('GET', '/ready', 'ready')
  await a.responds('POST', '/value?key=app/flags/before&value=on', 'stored')
  for (const machine of machines) await machine.stop('SIGTERM')

  const hasFlag = (machine: typeof a, name: string) =>
    expect.poll(() => machine.call('GET', '/'), PATIENCE).toContain(`app/flags/${name}`)
  runs.push(...machines.map((machine) => machine.spawn('../service.mjs')))
  await b.responds('PUT', '/flags/after', 'saved\n')
  for (const machine of machines)
    for (const name of ['before', 'after']) await hasFlag(machine, name)

  // From now on, a lost disk needs no operator.
  await c.stop('SIGKILL')
  await c.wipe()
  runs.push(c.spawn('../service.mjs'))
  await hasFlag(c, 'before')
  await expect.poll(() => c.call('GET', '/metrics'), PATIENCE).toMatch(/^\S*tolerance\S* 1$/m)
  await a.stop('SIGKILL')
  await c.responds('PUT', '/flags/replaced', 'saved\n')
})
