/**
 * Runs every feature of a store and its node in three processes, at two sizes, and on an aged store.
 * Reports the CPU time of all members, and the longest turn of the event loop and the largest growth in
 * memory of any member.
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { freeAddresses } from '@coracle/tooling-test-support'
import { type MemberProcess, spawnMember } from '../member-process.ts'
import { type Bench, figure, type Row } from '../report.ts'
import { FEATURES, SHORT_FEATURES } from './features.ts'
import type { Request, Setup } from './member.ts'
import type { Usage } from './meter.ts'

type Variant = Pick<Setup, 'state' | 'transport'> & { readonly at: 'leader' | 'follower' }

/** The usage of each feature on one store. */
interface Results {
  readonly name: string
  readonly usages: ReadonlyMap<string, Usage>
}

const MEMBER = fileURLToPath(new URL('features-member.js', import.meta.url))
const SIZES = (process.env['CORACLE_BENCH_KEYS'] ?? '4e4,4e5').split(',').map(Number)
const PATTERN = new RegExp(process.env['CORACLE_BENCH_FEATURES'] ?? '')
/** A short feature is repeated until its rounds have covered this many keys. */
const SHORT_FEATURE_KEYS = 200_000
const COLUMNS = [
  ['cpuMs', 'CPU ms'],
  ['turnMs', 'turn ms'],
  ['mebibytes', 'MiB'],
] as const

/** One benchmark per variant, such as `features:disk:grpc:follower`. */
export const FEATURES_BENCHES: Record<string, Bench> = {}
for (const state of ['memory', 'disk'] as const)
  for (const transport of ['tcp', 'grpc'] as const)
    for (const at of ['leader', 'follower'] as const)
      FEATURES_BENCHES[`features:${state}:${transport}:${at}`] = (progress) =>
        benchVariant({ state, transport, at }, progress)

async function benchVariant(variant: Variant, progress: (what: string) => void): Promise<Row[]> {
  const section = Object.values(variant).join(', ')
  const measureAll = async (size: number, isAged: boolean): Promise<Results> => {
    const name = `${isAged ? 'aged, ' : ''}n = ${figure(size)}`
    const usages = new Map<string, Usage>()
    for await (const [what, usage] of measure(variant, size, isAged)) {
      progress(`${section}, ${name}: ${what}: a turn of ${figure(usage.turnMs)} ms`)
      usages.set(what, usage)
    }
    return { name, usages }
  }
  const [firstSize = 0, ...otherSizes] = SIZES
  const first = await measureAll(firstSize, false)
  const aged = await measureAll(firstSize, true)
  const all = [first, aged]
  for (const size of otherSizes) all.push(await measureAll(size, false))
  return [...first.usages].map(([what, { cpuMs }]) => {
    const cells = COLUMNS.flatMap(([field, column]) =>
      all.map(({ name, usages }) => [
        `${column}, ${name}`,
        [Math.round(usages.get(what)?.[field] ?? NaN)],
      ]),
    )
    const ratios = { 'CPU, aged / new': [(aged.usages.get(what)?.cpuMs ?? NaN) / cpuMs] }
    return { section, what, unit: '', samples: Object.fromEntries(cells), ratios }
  })
}

async function* measure(
  variant: Variant,
  size: number,
  isAged: boolean,
): AsyncGenerator<[string, Usage]> {
  const directory = await mkdtemp(join(tmpdir(), 'coracle-bench-'))
  const membership = (await freeAddresses(3)).map((address, at) => ({ id: `m${at}`, address }))
  const setup = { ...variant, directory, size, isAged, membership }
  const members = membership.map((self) =>
    spawnMember(process.execPath, [MEMBER, JSON.stringify([setup, self])]),
  )
  const run = async (feature: string | null): Promise<Usage> => {
    const isAtLeader = variant.at === 'leader' || feature?.startsWith('leader:') === true
    const callers = isAtLeader ? members.slice(0, 1) : members.slice(1, 2)
    if (feature !== null) await ask(callers, { prepare: feature })
    await ask(members, 'settle')
    await ask(members, 'begin')
    const isShort = feature !== null && feature in SHORT_FEATURES
    const rounds = isShort ? Math.ceil(SHORT_FEATURE_KEYS / size) : 1
    for (let left = rounds; left > 0; left--) await ask(callers, feature === null ? 'load' : 'run')
    const usages = await ask<Usage>(members, 'end')
    return {
      cpuMs: usages.reduce((sum, { cpuMs }) => sum + cpuMs, 0) / rounds,
      turnMs: Math.max(...usages.map(({ turnMs }) => turnMs)),
      mebibytes: Math.max(...usages.map(({ mebibytes }) => mebibytes)),
    }
  }
  try {
    await Promise.all(members.map((member) => member.readLine()))
    await ask(members, 'past')
    yield ['txn, loading n keys', await run(null)]
    for (const name of Object.keys(FEATURES).filter((each) => PATTERN.test(each)))
      yield [name, await run(name)]
  } finally {
    await Promise.all(members.map((member) => member.kill()))
    await rm(directory, { recursive: true, maxRetries: 5 })
  }
}

function ask<Reply>(members: readonly MemberProcess[], request: Request): Promise<Reply[]> {
  for (const member of members) member.writeLine(JSON.stringify(request))
  return Promise.all(members.map(async (member) => JSON.parse(await member.readLine())))
}
