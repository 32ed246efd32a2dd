/** `coracle cluster`: runs a local three-member cluster on the ports used in etcd's tutorials. */
import { accessSync, constants, mkdirSync } from 'node:fs'
import { relative, resolve } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { Command, InvalidArgumentError, Option } from 'commander'
import { UsageError } from '../../base/arguments/usage.ts'
import { describeSystemError } from '../../base/log/explain.ts'
import { colors } from '../../base/terminal/colors.ts'
import { assignment, invocation } from '../../base/terminal/invocation.ts'
import { stopSignal } from '../../base/terminal/stop-signal.ts'
import { parseFlags } from '../../client/flags.ts'
import { addressOf, type ClusterPlan, planCluster, takenPort } from '../processes/index.ts'
import { startLocalCluster } from './cluster.ts'
import { observeMembers } from './observer.ts'
import { openScreen, type Screen } from './screen.ts'
import { isServing, renderTable, type Row } from './table.ts'

const OK = 0
const FAILED = 1

const REFRESH_MS = 500

interface Options {
  readonly dataDir: string
  readonly clientPorts: readonly number[]
  readonly peerPorts: readonly number[]
  readonly peerTransport: string
  readonly cors?: string
  readonly browserHosts?: string
}

/**
 * Runs `coracle cluster`. Returns exit code 0 after a clean shutdown, or 1 if a member cannot
 * start. Rejects with a {@link UsageError} for invalid flags. `program` is the path of the server
 * entry point.
 */
export async function runLocalCluster(
  args: readonly string[],
  { program }: { readonly program: string },
): Promise<number> {
  const command = commandLine()
  if (!parseFlags(command, args)) return OK
  const [word] = command.args
  if (word !== undefined)
    throw new UsageError(`coracle cluster: unexpected argument ${word}, see --help`)
  const signal = stopSignal()
  const screen = openScreen(process.stdout)
  try {
    await run(command.opts<Options>(), { program, screen, signal })
  } catch (error) {
    if (!signal.aborted) {
      const why = error instanceof Error ? error.message : String(error)
      process.stderr.write(`coracle: ${why}\n`)
      return FAILED
    }
  }
  screen.say('All members have stopped; their data is kept.')
  return OK
}

function commandLine(): Command {
  return new Command('coracle cluster')
    .description('Runs a local three-member cluster for development. Press Ctrl-C to stop it.')
    .usage('[flags]')
    .option('--data-dir <path>', 'directory for data and logs', '.coracle')
    .option('--client-ports <a,b,c>', 'client ports', ports, [2379, 22379, 32379])
    .option('--peer-ports <a,b,c>', 'peer ports', ports, [2380, 22380, 32380])
    .option('--peer-transport <tcp|grpc>', 'peer transport protocol', 'tcp')
    .addOption(new Option('--cors <origins>', 'allowed CORS origins').env('ETCD_CORS'))
    .addOption(
      new Option(
        '--browser-hosts <names>',
        'host names allowed in browser requests, in addition to localhost',
      ).env('ETCD_BROWSER_HOSTS'),
    )
    .allowExcessArguments()
}

function ports(text: string): readonly number[] {
  const numbers = text.split(',').map(Number)
  const isPort = (port: number): boolean => Number.isInteger(port) && port > 0 && port < 65_536
  if (numbers.length === 3 && numbers.every(isPort)) return numbers
  throw new InvalidArgumentError('It must be three ports: 2379,22379,32379.')
}

interface RunContext {
  readonly program: string
  readonly screen: Screen
  readonly signal: AbortSignal
}

async function run(options: Options, { program, screen, signal }: RunContext): Promise<void> {
  const { dataDir: directory, clientPorts, peerPorts, peerTransport } = options
  const { cors = '', browserHosts = '' } = options
  await checkPorts(options)
  openDirectory(directory)
  const plan = planCluster({
    directory,
    clientPorts,
    peerPorts,
    flags: [
      `--peer-transport=${peerTransport}`,
      `--cors=${cors}`,
      `--browser-hosts=${browserHosts}`,
    ],
  })
  screen.say(colors.dim(`Starting three members, with their data in ${shortPath(directory)} ...`))
  const events = eventsTo(screen)
  const cluster = await startLocalCluster({ program, directory, plan, events, signal })
  try {
    await using observer = observeMembers(plan.members, cluster.findPid)
    const observe = (): Promise<readonly Row[]> => observer.observe()
    await showUntil(signal, { screen, observe, greeting: quickStart(options, plan, program) })
  } finally {
    screen.leave()
    screen.say(colors.dim('Stopping all members ...'))
    await cluster[Symbol.asyncDispose]()
  }
}

async function checkPorts({ clientPorts, peerPorts }: Options): Promise<void> {
  const taken = await takenPort([...clientPorts, ...peerPorts])
  if (taken === null) return
  const flag = clientPorts.includes(taken) ? '--client-ports' : '--peer-ports'
  throw new Error(
    `port ${taken} on 127.0.0.1 is already in use: is a cluster running already? Nothing was started. ${flag}=a,b,c selects others; a second cluster needs its own --client-ports, --peer-ports and --data-dir`,
  )
}

function openDirectory(directory: string): void {
  try {
    mkdirSync(directory, { recursive: true, mode: 0o700 })
    accessSync(directory, constants.W_OK)
  } catch (error) {
    throw new Error(
      `cannot write to ${resolve(directory)}: ${describeSystemError(error)}. Nothing was started; --data-dir=PATH selects another directory`,
      { cause: error },
    )
  }
}

interface Display {
  readonly screen: Screen
  readonly observe: () => Promise<readonly Row[]>
  /** The welcome message, printed once all members are serving requests. */
  readonly greeting: string
}

/** Refreshes the status table until the signal is aborted. */
async function showUntil(
  signal: AbortSignal,
  { screen, observe, greeting }: Display,
): Promise<void> {
  let isReady = false
  while (!signal.aborted) {
    const rows = await observe()
    const hasJustBecomeReady: boolean = !isReady && rows.every(isServing)
    isReady ||= hasJustBecomeReady
    // If stdout is not a terminal, print the table only once, when the cluster is ready.
    if (screen.isLive) screen.show(renderTable(rows))
    if (hasJustBecomeReady) screen.say(greeting)
    if (hasJustBecomeReady && rows.some(({ role }) => role === 'running'))
      screen.say(
        `Authentication is enabled, so also run: ${assignment('ETCDCTL_USER', 'root:PASSWORD')}\n`,
      )
    if (isReady) screen.show(renderTable(rows))
    await setTimeout(REFRESH_MS, undefined, { signal }).catch(() => {})
  }
}

function eventsTo(screen: Screen): Parameters<typeof startLocalCluster>[0]['events'] {
  const time = (): string => colors.dim(new Date().toLocaleTimeString('en-GB'))
  return {
    onLine({ name }, { msg, fields }) {
      if (msg === 'became leader')
        screen.say(
          `${time()}  ${colors.green(`${name} became leader`)} in term ${String(fields['term'])}`,
        )
    },
    onDied({ name }, why) {
      screen.say(`${time()}  ${colors.red(`${name} is down`)}: ${why}; restarting`)
    },
    onLost({ name }, why) {
      screen.say(`${time()}  ${colors.red(`${name} stays down`)}: ${why}`)
    },
  }
}

function quickStart({ dataDir }: Options, { members }: ClusterPlan, program: string): string {
  const endpoints = assignment('ETCDCTL_ENDPOINTS', members.map(addressOf).join(','))
  const kill = process.platform === 'win32' ? 'Stop-Process' : 'kill -9'
  const client = invocation(program)
  return `
${colors.bold('Coracle is ready.')} Every member serves the etcd v3 API and works with etcdctl. In another terminal:

  ${colors.cyan(endpoints)}
  ${client} put greeting hello
  ${client} get greeting
  ${client} status

The console is at ${colors.cyan(`http://${members.map(addressOf)[0]}/console`)}
To see a failover, kill the leader (${kill} <its PID>). Logs are in ${shortPath(dataDir)}/*.log.
Ctrl-C stops all members. Their data is kept for the next start.
`
}

function shortPath(path: string): string {
  return relative(process.cwd(), resolve(path)) || '.'
}
