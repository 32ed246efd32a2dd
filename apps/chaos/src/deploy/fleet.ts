/** Runs instances of the example service from the replica deployment guide. */
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { Health } from '@coracle/replica'
import { transform } from 'esbuild'
import { Violation } from '../report.ts'
import { finishes, until } from '../until.ts'

const PROGRAMS = ['service.mjs', 'restore.mjs', 'recover.mjs']
const SECRET = 's'.repeat(32)

export interface Machine {
  address: string
  readonly port: number
  readonly adminPort: number
  readonly data: string
  process: Process | null
}

export interface Process {
  readonly child: ChildProcess
  /** Resolves with the stderr output when the process exits. */
  readonly ended: Promise<string>
}

export class Fleet implements AsyncDisposable {
  readonly folder: string
  machines: Machine[] = []
  /** Initial members. If empty, new processes join through the existing machines. */
  founders: readonly string[] = []
  /** The highest sequence number (ticket) that the example service has issued. */
  tickets = 0
  readonly #drawPort: () => Promise<number>
  readonly #processes = new Set<Process>()

  /** `app` is this package's directory, which is used to resolve the examples' dependencies. */
  static async create(
    app: string,
    drawPort: () => Promise<number>,
    { workerThread = false }: { readonly workerThread?: boolean } = {},
  ): Promise<Fleet> {
    const read = (file: string): Promise<string> => readFile(join(app, '../docs', file), 'utf8')
    const page = await read('libraries/cluster-deployment.md')
    const folder = await mkdtemp(join(tmpdir(), 'coracle-deploy-'))
    await symlink(join(app, 'node_modules'), join(folder, 'node_modules'))
    const programs = [
      await read('examples/libraries/replica/service.mts'),
      // Only complete programs start with an import; the other blocks are fragments.
      ...(page.match(/(?<=^```ts\n)import .*?(?=^```)/gms) ?? []),
    ]
    for (const [at, example] of programs.entries()) {
      const source = example.replace(
        'secret: SECRET,',
        `$& tickMs: 40, workerThread: ${workerThread},`,
      )
      const { code } = await transform(source, { loader: 'ts', target: 'node20' })
      await writeFile(join(folder, PROGRAMS[at] ?? ''), code)
    }
    return new Fleet(folder, drawPort)
  }

  private constructor(folder: string, drawPort: () => Promise<number>) {
    this.folder = folder
    this.#drawPort = drawPort
  }

  async drawAddress(): Promise<string> {
    return `127.0.0.1:${await this.#drawPort()}`
  }

  /** Creates a machine with an empty disk, without adding it to `machines`. */
  async createMachine(): Promise<Machine> {
    const port = await this.#drawPort()
    const data = join(this.folder, `data-${port}`)
    const adminPort = await this.#drawPort()
    return { address: await this.drawAddress(), port, adminPort, data, process: null }
  }

  async addMachines(count: number): Promise<readonly Machine[]> {
    const added: Machine[] = []
    while (added.length < count) added.push(await this.createMachine())
    this.machines.push(...added)
    return added
  }

  /** Uses the current machines as the initial members for subsequent starts. */
  nameFounders(): void {
    this.founders = this.machines.map(({ address }) => address)
  }

  launch(machine: Machine, { isAlone = false }: { readonly isAlone?: boolean } = {}): Process {
    const contacts =
      this.founders.length > 0
        ? { FOUNDERS: this.founders.join() }
        : { JOIN: this.machines.map(({ address }) => address).join() }
    const peers = isAlone ? {} : { ADDRESS: machine.address, SECRET, ...contacts }
    const child = spawn(process.execPath, ['service.mjs'], {
      cwd: this.folder,
      env: {
        ...peers,
        DATA: machine.data,
        PORT: `${machine.port}`,
        ADMIN_PORT: `${machine.adminPort}`,
      },
      stdio: ['ignore', 'ignore', 'pipe'],
    })
    let printed = ''
    child.stderr.on('data', (text: Buffer) => (printed += text.toString()))
    machine.process = { child, ended: once(child, 'close').then(() => printed) }
    this.#processes.add(machine.process)
    return machine.process
  }

  async start(...machines: readonly Machine[]): Promise<void> {
    for (const machine of machines) this.launch(machine)
    for (const machine of machines) await this.awaitReady(machine)
  }

  async awaitReady(machine: Machine): Promise<void> {
    await until(`${machine.address} is ready`, async () => {
      if (machine.process?.child.exitCode !== null)
        throw new Violation('no unexpected stop', `${await machine.process?.ended}`)
      return (await this.get(machine, '/ready')).ok
    })
  }

  async stop({ child, ended }: Process, signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    child.kill(signal)
    const printed = await finishes('a process that was told to stop', ended)
    if ((child.exitCode ?? 0) !== 0) throw new Violation('no unexpected stop', printed)
  }

  async stopAll(machines: readonly Machine[], signal?: NodeJS.Signals): Promise<void> {
    await Promise.all(
      machines.flatMap(({ process }) => (process ? this.stop(process, signal) : [])),
    )
    for (const machine of machines) machine.process = null
  }

  async retire(machine: Machine): Promise<void> {
    await this.stopAll([machine])
    this.machines = this.machines.filter((each) => each !== machine)
  }

  async run(program: string, { data }: Machine, ...args: readonly string[]): Promise<void> {
    const options = { cwd: this.folder, env: { DATA: data } }
    await promisify(execFile)(process.execPath, [program, ...args], options)
  }

  get({ port }: Machine, path: string, headers: Record<string, string> = {}): Promise<Response> {
    return fetch(`http://127.0.0.1:${port}${path}`, { headers })
  }

  administer({ adminPort }: Machine, path: '/backup' | '/health'): Promise<Response> {
    return fetch(`http://127.0.0.1:${adminPort}${path}`)
  }

  /**
   * Requests the next sequence number from the example service. Retries on each machine in turn,
   * like a load balancer.
   */
  async takeTicket(): Promise<void> {
    const expected = this.tickets + 1
    let attempts = expected
    const ticket = await until(`ticket ${expected} is handed out`, async () => {
      const machine = this.machines[(attempts += 1) % this.machines.length] as Machine
      const response = await this.get(machine, '/next', { 'idempotency-key': `${expected}` })
      return response.ok && (await response.text())
    })
    if (ticket !== `${expected}`) throw new Violation('exact count', `${ticket} for ${expected}`)
    this.tickets = expected
  }

  /**
   * Waits until every machine reports that the cluster can tolerate `expected` failures, with no
   * warnings.
   */
  async awaitTolerance(expected: number): Promise<void> {
    for (const machine of this.machines)
      await until(`${machine.address} reports a tolerance of ${expected}`, async () => {
        const { tolerance, warnings } = (await (
          await this.administer(machine, '/health')
        ).json()) as Health
        if (warnings.length > 0) throw new Error(warnings.join('; '))
        return tolerance === expected
      })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { child } of this.#processes) child.kill('SIGKILL')
    await Promise.all([...this.#processes].map(({ ended }) => ended))
    await rm(this.folder, { recursive: true })
  }
}
