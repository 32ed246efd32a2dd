/** Machines on loopback that run the files, the commands and the unit of the production page as printed. */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { copyFile, cp, mkdir, readdir, rm, writeFile } from 'node:fs/promises'
import { delimiter, dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { freeAddresses, freePorts } from '@coracle/tooling-test-support'
import { expect, onTestFinished } from 'vitest'
import { findBlocks } from '../markdown.js'
import { compileModules, readPage } from './example-projects.ts'

export const PATIENCE = { timeout: 90_000, interval: 200 }
const PAGE = 'apps/docs/core/production.md'
const PATH = `${dirname(process.execPath)}${delimiter}${process.env['PATH']}`

const settings: string[] = findBlocks(readPage(PAGE), ['ini'])
export const unit: string = settings.find((text) => text.startsWith('[Unit]'))!
const environmentFile = settings.find((text) => text.startsWith('ID='))!
const commands = findBlocks(readPage(PAGE), ['sh']).flatMap((text) => text.split(/(?<!\\|&&)\n/))

/** Returns the page's only command that contains `part`, with other arguments if necessary. */
export function command(part: string, changes: Record<string, string> = {}): string {
  const found = commands.filter((each) => each.includes(part))
  expect(found, `commands with ${part}`).toHaveLength(1)
  return Object.entries(changes).reduce((text, [from, to]) => {
    expect(text).toContain(from)
    return text.replace(from, to)
  }, found[0]!)
}

async function shell(script: string, cwd: string): Promise<string> {
  const local = script.replaceAll(/10\.0\.0\.\d/g, '127.0.0.1')
  try {
    return (await promisify(execFile)('sh', ['-ec', local], { cwd, env: { PATH } })).stdout
  } catch (error) {
    // curl prints the response to its standard output.
    const { stdout, stderr } = error as { stdout: string; stderr: string }
    throw new Error(`${stdout}${stderr}`, { cause: error })
  }
}

export interface Machine {
  /** The address on the page, such as `10.0.0.1:7000`. */
  readonly printed: string
  /** The loopback address that stands in for it. */
  readonly address: string
  readonly cwd: string
  readonly port: number
  readonly metricsPort: number
  id: string
  stdout: string
  stderr: string
  /** The exit code and the signal of the latest service process. */
  exited: Promise<unknown[]>
  /** Writes `member.env`. Without `members`, it is the page's file for the first start. */
  configure(members?: readonly Machine[] | string): Promise<void>
  /** Runs a command, and returns its output. */
  run(script: string): Promise<string>
  /** Starts the service, by default with the unit's command. */
  start(args?: readonly string[], env?: NodeJS.ProcessEnv): void
  stop(signal: NodeJS.Signals): Promise<unknown[]>
  /** Installs a new certificate from the page's CA. */
  certify(options?: string): Promise<void>
  wipe(): Promise<void>
}

export interface Site {
  readonly machines: readonly [Machine, Machine, Machine, Machine, Machine]
  /** Creates another CA, which signs all later certificates. */
  createCa(name: string): Promise<string>
}

export async function createSite(): Promise<Site> {
  const pages = [PAGE, 'apps/docs/libraries/cluster-store.md']
  const project = await compileModules(pages, { 'data.mts': 'data-core.mts' })
  const files = (await readdir(project)).filter((name) => name.endsWith('.mts'))
  const [addresses, ports] = [await freeAddresses(5), await freePorts(10)]
  const localize = (text: string): string =>
    text.replaceAll(/10\.0\.0\.(\d):7000/g, (_, n: string) => addresses[Number(n) - 1]!)
  const createCa = (name: string): Promise<string> =>
    shell(`${command('-keyout ca-key.pem', { 'kv-ca': name })}; cat tls/ca.pem`, project)
  await shell(command('mkdir tls'), project)
  await createCa('kv-ca')

  const machines = addresses.map((address, at) => {
    const cwd = join(project, `machine-${at}`)
    const [port, metricsPort] = [ports[at]!, ports[at + 5]!]
    const machine: Machine = {
      printed: `10.0.0.${at + 1}:7000`,
      address,
      cwd,
      port,
      metricsPort,
      id: 'abcde'[at]!,
      stdout: '',
      stderr: '',
      exited: Promise.resolve([]),
      stop: () => machine.exited,
      configure(members) {
        const list =
          typeof members === 'object'
            ? members.map(({ id, printed }) => `${id}=${printed}`).join()
            : members
        const text = environmentFile
          .replace(/(?<=^ID=).*/, machine.id)
          .replace(/(?<=^MEMBERS=).*/m, (printed) => list ?? printed)
          .replace(/^NEW_CLUSTER=.*\n/m, (line) => (list === undefined ? line : ''))
        const all = `${localize(text)}PORT=${port}\nMETRICS_PORT=${metricsPort}\n`
        return writeFile(join(cwd, 'member.env'), all)
      },
      run: (script) => shell(localize(script).replaceAll(':8080', `:${port}`), cwd),
      start(args = /^ExecStart=node (.*)/m.exec(unit)![1]!.split(' '), env = {}) {
        const child = spawn(process.execPath, args, { cwd, env })
        child.stdout.on('data', (text) => (machine.stdout += text))
        child.stderr.on('data', (text) => (machine.stderr += text))
        const exited = once(child, 'close')
        machine.exited = exited
        machine.stop = (signal) => (child.kill(signal), exited)
        onTestFinished(async () => void (await machine.stop('SIGKILL')))
      },
      async certify(options = '') {
        await shell(`${command('-CAkey')} ${options}`, project)
        await cp(join(project, 'tls'), join(cwd, 'tls'), { recursive: true })
      },
      wipe: () => rm(join(cwd, 'data/raft'), { recursive: true, force: true }),
    }
    return machine
  })
  for (const machine of machines) {
    await mkdir(join(machine.cwd, 'data'), { recursive: true })
    for (const file of files) await copyFile(join(project, file), join(machine.cwd, file))
    await machine.certify()
    await machine.configure()
  }
  return { machines: machines as [Machine, Machine, Machine, Machine, Machine], createCa }
}
