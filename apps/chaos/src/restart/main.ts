#!/usr/bin/env node
/** Checks that a starting member does not fail the requests of a client that has all endpoints. */
import { setTimeout } from 'node:timers/promises'
import { startCluster } from '../cluster.ts'
import type { Member } from '../member.ts'
import { newReport } from '../report.ts'
import { buildGoClient, sendRequestsDuring } from './go-client.ts'
import { fill, SCENARIOS } from './scenarios.ts'

/** Lets the client use the member after it has become ready. */
const AFTERMATH_MS = 5_000

process.exitCode = await main()

async function main(): Promise<number> {
  const report = newReport()
  await using cluster = await startCluster(
    { size: 3, hasPriorities: false, embedded: null, otherProgram: null, earlierProgram: null },
    report,
  )
  const program = await buildGoClient(cluster.directory)
  const [stopped, ...healthy] = cluster.members as [Member, Member, Member]
  const command = [program, ...cluster.members.map(({ address }) => address)] as const
  await fill(healthy[0])
  let failures = 0
  for (const [name, bringBack] of Object.entries(SCENARIOS)) {
    await cluster.prepareForFault?.()
    let stoppedAtMs = 0
    const outcomes = await sendRequestsDuring(command, async () => {
      await stopped.stop()
      stoppedAtMs = Date.now()
      await bringBack({ links: cluster.links, stopped, healthy })
      await setTimeout(AFTERMATH_MS)
    })
    report.signal.throwIfAborted()
    const checked = outcomes.filter(({ startedAtMs }) => startedAtMs > stoppedAtMs)
    const errors = checked.flatMap(({ request, error }) => (error ? `${request}: ${error}` : []))
    const seconds = Math.round((Date.now() - stoppedAtMs) / 1_000)
    console.log(`${name}: ${errors.length} of ${checked.length} requests failed in ${seconds} s`)
    for (const error of new Set(errors)) console.log(`  ${error}`)
    failures += errors.length
  }
  if (failures === 0) return 0
  await cluster.keep()
  console.log(`The logs and data are in ${cluster.directory}`)
  return 1
}
