#!/usr/bin/env node
/** Checks that a starting member does not fail a client's requests while there is a quorum. */
import { setTimeout } from 'node:timers/promises'
import { startCluster } from '../cluster.ts'
import type { Member } from '../member.ts'
import { newReport } from '../report.ts'
import { buildGoClient, type Outcome, sendRequestsDuring } from './go-client.ts'
import { fill, loseQuorum, SCENARIOS } from './scenarios.ts'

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
  const scene = { links: cluster.links, stopped, healthy }
  await fill(healthy[0])
  let failures = 0
  for (const [name, bringBack] of Object.entries(SCENARIOS)) {
    await cluster.prepareForFault?.()
    let stoppedAtMs = 0
    const outcomes = await sendRequestsDuring(command, async () => {
      await stopped.stop()
      stoppedAtMs = Date.now()
      await bringBack(scene)
      await setTimeout(AFTERMATH_MS)
    })
    report.signal.throwIfAborted()
    failures += reportFailures(name, outcomes, stoppedAtMs)
  }
  const restoreQuorum = await loseQuorum(scene)
  let restoredAtMs = 0
  // The other endpoints refuse connections, so the client backs off from them with any server.
  const outcomes = await sendRequestsDuring([program, stopped.address], async () => {
    await restoreQuorum()
    restoredAtMs = Date.now()
    await setTimeout(AFTERMATH_MS)
  })
  report.signal.throwIfAborted()
  failures += reportFailures('return of the quorum after a long loss', outcomes, restoredAtMs)
  if (failures === 0) return 0
  await cluster.keep()
  console.log(`The logs and data are in ${cluster.directory}`)
  return 1
}

/** Prints and counts the failures among the requests that started after `sinceMs`. */
function reportFailures(name: string, outcomes: readonly Outcome[], sinceMs: number): number {
  const checked = outcomes.filter(({ startedAtMs }) => startedAtMs > sinceMs)
  const errors = checked.flatMap(({ request, error }) => (error ? `${request}: ${error}` : []))
  const seconds = Math.round((Date.now() - sinceMs) / 1_000)
  console.log(`${name}: ${errors.length} of ${checked.length} requests failed in ${seconds} s`)
  for (const error of new Set(errors)) console.log(`  ${error}`)
  return errors.length
}
