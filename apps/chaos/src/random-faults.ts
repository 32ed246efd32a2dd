/** Fault injection on a cluster of real processes under load. */
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { THREAD_MODES } from './embedded/product.ts'
import { run, type RunOptions } from './run.ts'
import { newReport, type Report, Violation } from './report.ts'
import { TRANSPORTS } from './store/cluster.ts'

const USAGE = `Runs a multi-process cluster under load while killing, pausing, partitioning and replacing members.
Checks linearizability, the integrity of values up to 1.5 MB, leases, locks, watches and backups.
Finally, checks for hung requests and for disk space, file descriptor and memory leaks.
Exits with code 1 if an invariant is violated.

  pnpm chaos --minutes 60

  --minutes N           duration of the random faults (default: 1)
  --seed N              seed for the fault sequence (default: random)
  --members N           cluster size, 3 or 5 (default: 3)
  --priorities          assign different leader priorities, including 0
  --embedded MODE       run embedded members, with Raft in the main or worker thread, or mixed;
                        also blocks main threads, fills and hangs disks, and restores the cluster
  --store TRANSPORT     run startKvStore members on LevelDB, over tcp or grpc;
                        checks linearizability, watches, leases and locks
  --groups TRANSPORT    like --store, with 20 more Raft groups on the same port and directory;
                        creates, moves and deletes groups, and checks linearizability in each
  --only TEXT           inject only faults whose name contains TEXT, e.g. "replaced"
  --other FILE          run a different server version on the first member
  --upgrade-from FILE   start on an earlier release, then upgrade, roll back and upgrade again; FILE is its
                        apps/kv-server/dist/main.js or, with --store, apps/chaos/dist/store-service.js

Other tests: pnpm chaos backup|deploy|move|restart|soak`

/** An interrupted run still prints its summary. */
const interruption = new AbortController()
for (const signal of ['SIGINT', 'SIGTERM'] as const)
  process.once(signal, () => interruption.abort())

process.exitCode = await main()

async function main(): Promise<number> {
  let options: RunOptions | null
  try {
    options = parse()
  } catch (error) {
    console.error(`${error instanceof Error ? error.message : String(error)}\n\n${USAGE}`)
    return 2
  }
  if (options === null) {
    console.log(USAGE)
    return 0
  }
  const report = newReport()
  const startedAt = performance.now()
  const minutes = (): string => ((performance.now() - startedAt) / 60_000).toFixed(1)
  console.log(`seed ${options.seed}, ${options.size} members`)
  const progress = setInterval(() => console.log(`${minutes()} min: ${progressOf(report)}`), 60_000)
  await run(options, report)
  clearInterval(progress)
  const { reason } = report.signal as { readonly reason: unknown }
  if (reason instanceof Violation) {
    console.log(`\nThe last events:\n${report.lines.join('\n')}`)
    console.log(`\nVIOLATED after ${minutes()} minutes, seed ${options.seed}: ${reason.rule}`)
    console.log(reason.message)
    return 1
  }
  console.log(
    `\n${summaryOf(report)}\n\n${minutes()} minutes, seed ${options.seed}: all invariants held`,
  )
  return 0
}

function parse(): RunOptions | null {
  const { values } = parseArgs({
    options: {
      minutes: { type: 'string', default: '1' },
      seed: { type: 'string', default: `${Math.floor(Math.random() * 1e6)}` },
      members: { type: 'string', default: '3' },
      only: { type: 'string', default: '' },
      priorities: { type: 'boolean', default: false },
      embedded: { type: 'string' },
      store: { type: 'string' },
      groups: { type: 'string' },
      other: { type: 'string' },
      'upgrade-from': { type: 'string' },
      help: { type: 'boolean', default: false },
    },
  })
  if (values.help) return null
  const { other, 'upgrade-from': earlier } = values
  const embedded = THREAD_MODES.find((mode) => mode === values.embedded) ?? null
  if (values.embedded !== undefined && (embedded === null || other || earlier))
    throw new RangeError(
      '--embedded must be main, worker or mixed, without --other or --upgrade-from',
    )
  const hasGroups = values.groups !== undefined
  if (hasGroups && (values.store !== undefined || earlier))
    throw new RangeError('--groups cannot be combined with --store or --upgrade-from')
  const transport = values.groups ?? values.store
  const store = TRANSPORTS.find((name) => name === transport) ?? null
  if (transport !== undefined && (store === null || embedded || values.priorities || other))
    throw new RangeError(
      `${hasGroups ? '--groups' : '--store'} must be tcp or grpc, without --embedded, --priorities or --other`,
    )
  return {
    embedded,
    store,
    hasGroups,
    seconds: 60 * numberIn('minutes', values.minutes, (value) => value >= 0),
    seed: numberIn('seed', values.seed, (value) => Number.isSafeInteger(value) && value >= 0),
    size: numberIn('members', values.members, (value) => value === 3 || value === 5),
    hasPriorities: values.priorities,
    otherProgram: other === undefined ? null : resolve(other),
    earlierProgram: earlier === undefined ? null : resolve(earlier),
    only: values.only,
    interruption: interruption.signal,
  }
}

function numberIn(name: string, text: string, isGood: (value: number) => boolean): number {
  const value = Number(text)
  if (text === '' || !isGood(value)) throw new RangeError(`invalid value '${text}' for --${name}`)
  return value
}

function progressOf({ counts }: Report): string {
  const faults = [...counts].filter(([name]) => name.startsWith('faults: '))
  const total = faults.reduce((sum, [, count]) => sum + count, 0)
  return `${total} faults, ${counts.get('writes acknowledged') ?? 0} writes, ${counts.get('reads') ?? 0} reads`
}

/** Formats the counters in alphabetical order, with fault counters last. */
function summaryOf({ counts }: Report): string {
  const [done, faults] = [false, true].map((isFault) =>
    [...counts]
      .filter(([name]) => name.startsWith('faults: ') === isFault)
      .sort(([a], [b]) => a.localeCompare(b)),
  )
  const width = Math.max(...[...counts.values()].map((count) => `${count}`.length))
  return [...(done ?? []), ...(faults ?? [])]
    .map(([name, count]) => `${`${count}`.padStart(width)}  ${name}`)
    .join('\n')
}
