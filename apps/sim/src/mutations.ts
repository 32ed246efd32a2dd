#!/usr/bin/env node
/**
 * Mutation testing. Reintroduces known bugs one at a time and checks that the simulation detects
 * them.
 */
import { readFile, writeFile } from 'node:fs/promises'
import { availableParallelism } from 'node:os'
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { type MutationResult, simulateMutant } from './simulate-mutant.ts'
import { buildMutant, type Mutation, mutations } from './mutant.ts'
import { withRows } from './mutation-table.ts'

const USAGE = `Mutation testing: reintroduces known bugs one at a time and checks that the simulation detects them.

  pnpm mutations                    run all mutations
  pnpm mutations T5.1 T6            run mutations with these name prefixes

  --seeds 2000                      maximum seeds per mutant (default: 2000)
  --from 101                        first seed (default: 1)
  --workers 2                       number of threads (default: one per core)
  --table FILE                      update the results table at the end of FILE`

process.exitCode = await main()

async function main(): Promise<number> {
  if (process.argv.includes('--help')) {
    console.log(USAGE)
    return 0
  }
  let args: ReturnType<typeof parse>
  try {
    args = parse()
  } catch (error) {
    console.error(`${error instanceof Error ? error.message : String(error)}\n\n${USAGE}`)
    return 2
  }
  const all = await mutations()
  const chosen = all.filter(
    ({ name }) => args.names.length === 0 || args.names.some((prefix) => name.startsWith(prefix)),
  )
  if (chosen.length === 0) {
    console.error(`no mutation name starts with ${args.names.join(' or ')}`)
    return 2
  }
  if (!(await passesUnchanged(chosen))) return 1
  const results: MutationResult[] = []
  for (const mutation of chosen) {
    try {
      const result = await tryMutation(mutation, args)
      results.push(result)
      console.log(formatResult(result))
    } catch (error) {
      console.error(`${mutation.name} failed: ${String(error)}`)
    }
  }
  if (args.table !== undefined) {
    const names = all.map(({ name }) => name)
    await writeFile(args.table, withRows(await readFile(args.table, 'utf8'), results, names))
  }
  const found = results.filter((each) => each.found !== null).length
  console.log(`${found} of ${chosen.length} mutants killed`)
  return found === chosen.length ? 0 : 1
}

/**
 * Kept as a separate function to work around an esbuild bug: with `using` inside a loop, an error
 * from one iteration is rethrown in all later iterations.
 */
async function tryMutation(
  mutation: Mutation,
  args: ReturnType<typeof parse>,
): Promise<MutationResult> {
  await using mutant = await buildMutant(mutation)
  return await simulateMutant(mutation, mutant, args)
}

/**
 * Checks that the unmodified build passes. Otherwise, every mutant would be falsely reported as
 * killed.
 */
async function passesUnchanged(chosen: readonly Mutation[]): Promise<boolean> {
  await using unchanged = await buildMutant(null)
  for (const mutation of new Map(chosen.map((each) => [each.machine, each])).values()) {
    const { found } = await simulateMutant(mutation, unchanged, { seeds: 1, workers: 1 })
    if (found === null) continue
    console.error(`the ${mutation.machine} simulation fails without any mutation: ${found.rule}`)
    return false
  }
  return true
}

function parse(): {
  readonly names: readonly string[]
  readonly from: number
  readonly seeds: number
  readonly workers: number
  readonly table: string | undefined
} {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      from: { type: 'string', default: '1' },
      seeds: { type: 'string', default: '2000' },
      workers: { type: 'string', default: `${availableParallelism()}` },
      table: { type: 'string' },
    },
  })
  const table = values.table === undefined ? undefined : resolve(values.table)
  return {
    names: positionals,
    from: atLeastOne('from', values.from),
    seeds: atLeastOne('seeds', values.seeds),
    workers: atLeastOne('workers', values.workers),
    table,
  }
}

function atLeastOne(name: string, text: string): number {
  const number = Number(text)
  if (!Number.isSafeInteger(number) || number < 1)
    throw new TypeError(`--${name} must be a positive integer, not ${text}`)
  return number
}

function formatResult({ mutation, found, seeds, seconds }: MutationResult): string {
  const outcome =
    found === null ? `SURVIVED ${seeds} seeds` : `killed by seed ${found.seed}: ${found.rule}`
  return `${mutation.name.padEnd(36)} ${outcome} (${seconds.toFixed(1)} s)`
}
