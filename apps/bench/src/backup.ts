/**
 * Measures the write overhead of continuous backup, and how memory usage and restore time scale
 * with store size.
 */
import { randomBytes } from 'node:crypto'
import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { type EtcdClient, etcdClient } from '@coracle/etcd-client'
import { BACKUP_KEYS, parseBackupStatus } from '@coracle/etcd-protocol/internal'
import { Child, describeExit } from '@coracle/tooling-processes'
import { loadGenerator } from './etcd/generator.ts'
import { CORACLE, type Cluster, startCluster } from './etcd/servers.ts'
import { cpuMsOf, memoryOf } from './etcd/usage.ts'
import { figure, type Row } from './report.ts'
import { median, relativeTo } from './statistics.ts'

const ROUNDS = 5
const ROUND_SECONDS = 5
const SIZES = (process.env['CORACLE_BENCH_KEYS'] ?? '1e5,1e6').split(',').map(Number)
const VALUE_BYTES = 100
const MIB = 1 << 20

export async function* benchBackup(progress: (what: string) => void): AsyncGenerator<Row> {
  yield* measurePuts()
  for (const keys of SIZES) {
    progress(`backing up ${figure(keys)} keys and as many changes`)
    yield* measureRestore(keys)
  }
}

/**
 * Alternates runs with and without a backup agent. Each agent warms up by backing up the previous
 * run's writes.
 */
async function* measurePuts(): AsyncGenerator<Row> {
  await using generator = await loadGenerator()
  await using cluster = await startCluster(CORACLE, 3)
  await using etcd = etcdClient({ endpoints: cluster.leader })
  const to = await mkdtemp(join(tmpdir(), 'archive-'))
  const load = {
    operation: 'put',
    addresses: [cluster.leader],
    connections: 4,
    clients: 100,
    seconds: ROUND_SECONDS,
  } as const
  const measure = async (
    runner: Child | null,
  ): Promise<Record<'rate' | 'members' | 'runner', number>> => {
    const read = async (): Promise<[number, number]> => [
      (await cluster.cpuMs()).reduce((sum, each) => sum + each),
      runner === null ? 0 : await cpuMsOf(runner.pid),
    ]
    const before = await read()
    const { calls, seconds } = await generator.run(load)
    const after = await read()
    const perPut = (at: 0 | 1): number => (1_000 * (after[at] - before[at])) / calls
    return { rate: calls / seconds, members: perPut(0), runner: perPut(1) }
  }
  const rounds = []
  await measure(null)
  while (rounds.length < ROUNDS) {
    const without = await measure(null)
    await using runner = startRunner(cluster, to)
    await untilSaved(etcd, runner)
    rounds.push({ without, beside: await measure(runner) })
    runner.kill('SIGTERM')
    await runner.exited
  }
  for (const [field, what, unit] of [
    ['rate', 'puts of 100 clients beside a runner', '/s'],
    ['members', 'CPU time of three members for a put', 'µs'],
  ] as const) {
    const samples = {
      'with backup': rounds.map(({ beside }) => beside[field]),
      without: rounds.map(({ without }) => without[field]),
    }
    yield { what: `backup: ${what}`, unit, ...relativeTo('without', samples) }
  }
  const value = median(rounds.map(({ beside }) => beside.runner))
  yield {
    what: 'backup: CPU time of the runner for a put',
    value,
    unit: 'µs',
    note: generator.name,
  }
}

async function* measureRestore(keys: number): AsyncGenerator<Row> {
  const directory = await mkdtemp(join(tmpdir(), 'archive-'))
  const from = join(directory, 'archive')
  const size = `${figure(keys)} keys and changes`
  const { peakBytes } = await fillArchive(from, keys)
  yield { what: `backup: most memory of the runner, ${size}`, value: peakBytes / MIB, unit: 'MiB' }
  // Delete later full backups to force the restore to replay every change.
  const fulls = (await readdir(from, { recursive: true })).filter((name) => name.endsWith('.full'))
  for (const name of fulls.sort().slice(1)) await rm(join(from, name))
  const begun = performance.now()
  const restore = new Child([
    ...CORACLE.command,
    'backup',
    'restore',
    `--from=${from}`,
    `--data-dir=${directory}/member`,
  ])
  const usage = await watchUsage(restore)
  yield {
    what: `backup: restore of ${size}`,
    value: (performance.now() - begun) / 1_000,
    unit: 's',
    note: `${figure(usage.cpuMs / 1_000)} s of CPU time, ${figure(usage.peakBytes / MIB)} MiB`,
  }
  await rm(directory, { recursive: true })
}

/** Takes a full backup of `keys` keys, then updates every key, ten per revision. */
async function fillArchive(to: string, keys: number): Promise<Usage> {
  await using cluster = await startCluster(CORACLE, 1)
  await using etcd = etcdClient({ endpoints: cluster.leader, timeoutMs: 120_000 })
  await writeAll(etcd, { keys, perRevision: 100 })
  await using runner = startRunner(cluster, to)
  const work = async (): Promise<void> => {
    await untilSaved(etcd, runner)
    await writeAll(etcd, { keys, perRevision: 10 })
    await untilSaved(etcd, runner)
    runner.kill('SIGTERM')
  }
  const [usage] = await Promise.all([watchUsage(runner), work()])
  return usage
}

async function writeAll(
  etcd: EtcdClient,
  { keys, perRevision }: Record<'keys' | 'perRevision', number>,
): Promise<void> {
  let next = 0
  const write = async (): Promise<void> => {
    while (next < keys) {
      const end = (next += perRevision)
      const success = Array.from({ length: perRevision }, (_, at) => ({
        put: `key/${end - at}`,
        value: randomBytes(VALUE_BYTES / 2).toString('hex'),
      }))
      await etcd.txn({ success })
    }
  }
  await Promise.all(Array.from({ length: 50 }, write))
}

function startRunner({ leader }: Cluster, to: string): Child {
  return new Child([...CORACLE.command, 'backup', 'run', `--to=${to}`, `--endpoints=${leader}`])
}

export async function untilSaved(etcd: EtcdClient, runner: Child): Promise<void> {
  const { revision } = await etcd.put('mark', '')
  for (;;) {
    const status = parseBackupStatus((await etcd.get(BACKUP_KEYS.status))?.text ?? '')
    if (status !== null && status.revision >= revision) return
    if (await Promise.race([runner.exited, setTimeout(100)])) throw new Error(runner.output)
  }
}

type Usage = Record<'cpuMs' | 'peakBytes', number>

/** Samples resource usage every 20 ms until the process exits. Rejects if the process fails. */
export async function watchUsage({ pid, exited }: Child): Promise<Usage> {
  const usage = { cpuMs: 0, peakBytes: 0 }
  for (;;) {
    const [cpu, memory] = await Promise.allSettled([cpuMsOf(pid), memoryOf(pid)])
    if (cpu.status === 'fulfilled') usage.cpuMs = cpu.value
    if (memory.status === 'fulfilled') usage.peakBytes = Math.max(usage.peakBytes, memory.value)
    const exit = await Promise.race([exited, setTimeout(20)])
    if (exit?.code === 0) return usage
    if (exit) throw new Error(describeExit(exit))
  }
}
