import { parseArgs } from 'node:util'

const MACHINES = [
  'kv',
  'simple',
  'replica',
  'operator',
  'mistakes',
  'tables',
  'liveness',
  'core',
  'backup',
  'server',
  'groups',
] as const
export type Machine = (typeof MACHINES)[number]

const STORAGES = ['virtual', 'memory', 'level', 'shared-level'] as const
export type StorageKind = (typeof STORAGES)[number]

/** Parsed command-line arguments. */
export interface Arguments {
  readonly from: number
  /** Number of seeds to run. `Infinity` if the run has only a time limit. */
  readonly count: number
  /** Time limit after which no new seeds are started. */
  readonly seconds: number
  readonly workers: number
  /** Number of trace lines to print for a failing seed. */
  readonly lines: number
  /** Whether to continue after a seed fails. */
  readonly keepGoing: boolean
  /** The simulation to run. See `USAGE` for the choices. */
  readonly machine: Machine
  /** The storage of the Raft simulation. If undefined, the machine and the seed choose it. */
  readonly storage: StorageKind | undefined
  /** Whether to use `@coracle/transport-memory` instead of the simulator's network. */
  readonly memoryTransport: boolean
  /** Whether to print how often each fault, event and outcome occurred. */
  readonly coverage: boolean
}

export const USAGE = `Runs deterministic cluster simulations with fault injection. Each run is reproducible from its seed.

  pnpm sim --seed 3053              replay one seed
  pnpm sim --seeds 1000             run seeds 1 to 1000, stopping at the first failure
  pnpm sim --seeds 1000 --from 5001
  pnpm sim --seconds 600            run seeds for 600 seconds

  --workers 2                       number of threads (default: one per core)
  --machine simple                  minimal state machine (default: kv, the server's key-value store)
  --machine replica                 replicas: bootstrap, self-healing, sessions, timers and upgrades
  --machine operator                operations: rollouts, address changes, cloned disks and restores
  --machine groups                  several Raft groups per process, on the shared transport and storage
  --machine mistakes                replicas: deploying a buggy release, followed by a fix
  --machine tables                  tables: conflicts, overload, restores and lost responses
  --machine liveness                sustained load, with lasting faults on one to three members
  --machine core                    startKvStore: configuration mistakes, leases, watches and mirrors
  --machine backup                  backup agents: crashes, restores, and a slow or failing bucket
  --machine server                  the server: bootstrap, auto-join, rebuilds and address changes
  --storage memory                  virtual, memory, level or shared-level (default: kv varies it by seed)
  --transport memory                use transport-memory (default: a virtual network)
  --coverage                        print how often each fault and event occurred
  --keep-going                      continue after a failing seed
  --lines 500                       trace lines to print for a failing seed (default: 60)`

/** Parses the command line. Throws a TypeError for invalid arguments. */
export function parseArguments(args: readonly string[], cores: number): Arguments {
  const { values } = parseArgs({
    args: [...args],
    options: {
      seed: { type: 'string' },
      seeds: { type: 'string' },
      from: { type: 'string' },
      seconds: { type: 'string' },
      workers: { type: 'string' },
      lines: { type: 'string' },
      'keep-going': { type: 'boolean' },
      machine: { type: 'string' },
      storage: { type: 'string' },
      transport: { type: 'string' },
      coverage: { type: 'boolean' },
    },
  })
  const shared = {
    workers: Math.max(1, parseInteger('workers', values.workers ?? `${cores}`)),
    lines: parseInteger('lines', values.lines ?? '60'),
    keepGoing: values['keep-going'] ?? false,
    machine: oneOf('machine', MACHINES, values.machine ?? 'kv'),
    storage: values.storage === undefined ? undefined : oneOf('storage', STORAGES, values.storage),
    memoryTransport:
      oneOf('transport', ['virtual', 'memory'], values.transport ?? 'virtual') === 'memory',
    coverage: values.coverage ?? false,
  }
  const isVirtualOnly = shared.machine !== 'kv' && shared.machine !== 'simple'
  if (isVirtualOnly && ((shared.storage ?? 'virtual') !== 'virtual' || shared.memoryTransport))
    throw new TypeError(
      `--machine ${shared.machine} runs on virtual disks and a virtual network only`,
    )
  if (values.seed !== undefined) {
    const isMore = [values.seeds, values.from, values.seconds].some((value) => value !== undefined)
    if (isMore) throw new TypeError('--seed excludes --seeds, --seconds and --from')
    const from = parseInteger('seed', values.seed)
    return { ...shared, from, count: 1, seconds: Number.POSITIVE_INFINITY }
  }
  if (values.seeds === undefined && values.seconds === undefined)
    throw new TypeError('one of --seed, --seeds and --seconds is required')
  return {
    ...shared,
    from: parseInteger('from', values.from ?? '1'),
    count: parseLimit('seeds', values.seeds),
    seconds: parseLimit('seconds', values.seconds),
  }
}

function oneOf<Choice extends string>(
  name: string,
  choices: readonly Choice[],
  text: string,
): Choice {
  const choice = choices.find((other) => other === text)
  if (choice === undefined)
    throw new TypeError(`--${name} must be ${choices.join(' or ')}, not ${text}`)
  return choice
}

function parseLimit(name: string, text: string | undefined): number {
  return text === undefined ? Number.POSITIVE_INFINITY : parseInteger(name, text)
}

function parseInteger(name: string, text: string): number {
  const number = Number(text)
  if (!/^\d+$/.test(text) || !Number.isSafeInteger(number))
    throw new TypeError(`--${name} must be a non-negative integer, not ${text}`)
  return number
}
