#!/usr/bin/env node
/**
 * Kills the leader under load and checks that no acknowledged write is lost. On failure, prints the
 * reason and exits with code 1.
 */
import { setTimeout } from 'node:timers/promises'
import { colors } from '@coracle/server/colors'
import { type DemoCluster, startCluster } from './cluster.ts'
import { type Figures, failover } from './failover.ts'
import { type Output, createOutput } from './output.ts'

/** Overall timeout for the demo. */
const DEADLINE_MS = 55_000

const OK = 0
const BROKEN = 1

process.exit(await main())

async function main(): Promise<number> {
  const output = createOutput(process.stdout)
  output.say(`\n${colors.bold('Leader failover')}\n`)
  const cluster = await startCluster()
  try {
    const { acknowledged, failoverMs } = await Promise.race([run(cluster, output), endEarly()])
    const summary = `writes resumed ${ms(failoverMs)} after the leader was killed, and all ${acknowledged} acknowledged writes are on all three members.`
    output.say(`\n${colors.bold(colors.green('No acknowledged write was lost:'))} ${summary}`)
    return OK
  } catch (error) {
    output.say(`\n${colors.bold(colors.red('Failed:'))} ${reasonOf(error)}`)
    return BROKEN
  } finally {
    await cluster[Symbol.asyncDispose]()
  }
}

async function run(cluster: DemoCluster, output: Output): Promise<Figures> {
  await output.step('Start three members, one process each', async () => {
    const started = performance.now()
    await cluster.ready()
    const names = cluster.members.map(({ name, address }) => `${name} at ${address}`)
    return { shows: `ready after ${ms(performance.now() - started)}: ${names.join(', ')}` }
  })
  return failover(cluster, output)
}

/** Rejects on timeout or Ctrl-C. */
async function endEarly(): Promise<never> {
  const interrupted = new Promise((resolve) =>
    process.once('SIGINT', resolve).once('SIGTERM', resolve),
  )
  const late = setTimeout(DEADLINE_MS, 'late', { ref: false })
  if ((await Promise.race([interrupted, late])) === 'late')
    throw new Error(`the demo took longer than ${DEADLINE_MS / 1000} s`)
  throw new Error('the demo was interrupted')
}

function ms(duration: number): string {
  return duration < 1_000 ? `${Math.round(duration)} ms` : `${(duration / 1_000).toFixed(1)} s`
}

function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  return error.cause === undefined ? error.message : `${error.message}: ${reasonOf(error.cause)}`
}
