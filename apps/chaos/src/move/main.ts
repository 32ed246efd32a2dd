#!/usr/bin/env node
/** Tests live migration from etcd under load. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { type MoveOptions, runMove } from './run.ts'

const USAGE = `Migrates a three-member etcd cluster to Coracle at 100 writes per second, with compaction, leases
and a held lock. Kills \`coracle migrate\` once. Checks keys, revisions, leases, mutual exclusion,
and write downtime during \`switch\` and --finish.

  pnpm chaos move --kube-apiserver FILE --wait 120 --runs 10

  --etcd FILE             etcd executable (default: etcd on the PATH)
  --kube-apiserver FILE   write through this kube-apiserver (default: plain etcd clients)
  --wait SECONDS          delay between steps (default: 6)
  --runs N                number of migrations (default: 1)
  --max-pause MS          maximum write downtime (default: 1000)
  --min-rate N            minimum acknowledged writes per second on each cluster (default: 90)
  --keys N, --leases N    data to preload into the source cluster (default: 1000 and 100)`

const interruption = new AbortController()
for (const signal of ['SIGINT', 'SIGTERM'] as const)
  process.once(signal, () => interruption.abort())

process.exit(await main())

async function main(): Promise<number> {
  let options: ReturnType<typeof parse>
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
  let passed = 0
  for (let run = 1; run <= options.runs && !interruption.signal.aborted; run++) {
    const directory = await mkdtemp(join(tmpdir(), 'coracle-move-'))
    try {
      await runMove(directory, options)
      passed += 1
    } catch (error) {
      console.log(`move ${run} FAILED:`, error)
    }
    await rm(directory, { recursive: true, force: true })
  }
  console.log(`${passed} of ${options.runs} moves passed`)
  return passed === options.runs ? 0 : 1
}

function parse(): (MoveOptions & { readonly runs: number }) | null {
  const { values } = parseArgs({
    options: {
      etcd: { type: 'string', default: 'etcd' },
      'kube-apiserver': { type: 'string' },
      wait: { type: 'string', default: '6' },
      runs: { type: 'string', default: '1' },
      'max-pause': { type: 'string', default: '1000' },
      'min-rate': { type: 'string', default: '90' },
      keys: { type: 'string', default: '1000' },
      leases: { type: 'string', default: '100' },
      help: { type: 'boolean', default: false },
    },
  })
  const count = (
    name: Exclude<keyof typeof values, 'etcd' | 'kube-apiserver' | 'help'>,
  ): number => {
    if (!/^\d+$/.test(values[name]))
      throw new RangeError(`invalid value '${values[name]}' for --${name}`)
    return Number(values[name])
  }
  if (values.help) return null
  return {
    etcd: values.etcd,
    kubeApiserver: values['kube-apiserver'] ?? null,
    waitSeconds: count('wait'),
    runs: count('runs'),
    maxPauseMs: count('max-pause'),
    minRate: count('min-rate'),
    keys: count('keys'),
    leases: count('leases'),
    interruption: interruption.signal,
  }
}
