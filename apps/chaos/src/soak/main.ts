#!/usr/bin/env node
/** Soak test that detects leaks by repeatedly acquiring and releasing resources. */
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, readFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { soakCore } from './core/run.ts'
import { STACKS } from './core/stacks.ts'
import { type Sample, SAMPLES, SAMPLES_FILE, trendsOf } from './growth.ts'
import { PRODUCTS } from './products.ts'
import { soak } from './run.ts'

const USAGE = `Checks for leaks by repeatedly creating and releasing connections, logins, watches, leases, locks,
live queries and jobs during elections, backups and certificate renewals. Heap objects, timers, file
descriptors and disk usage must not grow. The core packages are also checked for native memory, CPU time per
write and the time to restart. Requires Linux.

  pnpm chaos soak

  --cycles N       cycles per resource and product (default: 100000)
  --minutes N      target duration; 0 runs at full speed (default: 120)
  --light          save CPU by running a fifth of the cycles, except for watches and leases
  --mebibytes N    values written to each stack of the core packages (default: 2560)
  --product NAME   server, embedded, core-level, core-file, core-groups or core-rocksdb (default: all;
                   core-rocksdb only if CORACLE_ROCKSDB names a project that has the binding)
  --out DIR        new directory for samples, logs and data (default: a temporary directory)
  --evaluate DIR   print the result of an earlier or unfinished run, then exit`

const NAMES = [...PRODUCTS.keys(), ...STACKS.keys()]
const available = NAMES.filter((name) => name !== 'core-rocksdb' || process.env['CORACLE_ROCKSDB'])

const { values } = parseArgs({
  options: {
    cycles: { type: 'string', default: '100000' },
    minutes: { type: 'string', default: '120' },
    product: { type: 'string', multiple: true, default: available },
    mebibytes: { type: 'string', default: '2560' },
    light: { type: 'boolean', default: false },
    out: { type: 'string' },
    evaluate: { type: 'string' },
    help: { type: 'boolean', default: false },
  },
})
const [cycles, durationMs] = [Number(values.cycles), Number(values.minutes) * 60_000]
const isKnown = values.product.every((product) => NAMES.includes(product))
const bytes = Number(values.mebibytes) * 2 ** 20
if (
  values.help ||
  !(isKnown && Number.isInteger(cycles) && cycles > 0 && bytes > 0 && durationMs >= 0)
) {
  console.log(USAGE)
  process.exit(values.help ? 0 : 2)
}
// Child processes are killed on exit.
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(130))

const out = resolve(
  values.evaluate ?? values.out ?? (await mkdtemp(join(tmpdir(), 'coracle-soak-'))),
)
console.log(`samples, logs and heap snapshots: ${out}`)
if (values.evaluate === undefined) {
  await mkdir(out, { recursive: true })
  // The core stacks run at full speed, and would distort each other's times.
  for (const stack of values.product.filter((name) => STACKS.has(name))) await run(stack)
  await Promise.all(values.product.filter((name) => PRODUCTS.has(name)).map(run))
}
for (const product of values.product) await evaluate(product)
process.exit()

/** Runs the soak test for one product. If it fails, the other tests continue. */
async function run(product: string): Promise<void> {
  try {
    const directory = join(out, product)
    if (STACKS.has(product)) await soakCore({ stack: product, directory, bytes })
    else await soak({ product, directory, cycles, durationMs, isLight: values.light })
  } catch (error) {
    console.error(`${product}: FAILED`, error)
    process.exitCode = 1
  }
}

async function evaluate(product: string): Promise<void> {
  const file = join(out, product, SAMPLES_FILE)
  const lines = existsSync(file) ? (await readFile(file, 'utf8')).trim().split('\n') : []
  const trends = trendsOf(lines.map((line) => JSON.parse(line) as Sample))
  for (const trend of trends) {
    if (!trend.isGrowing && trend.metric.startsWith('objects')) continue
    const mark = trend.isGrowing ? 'GROWS' : '     '
    console.log(`${mark} ${trend.process} ${trend.metric}: ${trend.values.join(' ')}`)
  }
  const shape = trends.some(({ isGrowing }) => isGrowing) ? 'GROWING' : 'flat'
  const result = lines.length < SAMPLES ? `INCOMPLETE, ${lines.length}/${SAMPLES} samples` : shape
  console.log(`${product}: ${result}`)
  if (result !== 'flat') process.exitCode = 1
}
