/** Runs one live migration, following the migration guide. */
import { setTimeout } from 'node:timers/promises'
import type { Child } from '@coracle/tooling-processes'
import { Violation } from '../report.ts'
import { until } from '../until.ts'
import { checkEqual, revisionOf } from './checks.ts'
import { type Side, startNew, startOld } from './clusters.ts'
import { compactBehind, hasCompacted } from './compactions.ts'
import { fill } from './fill.ts'
import { kubeApiserver } from './kube-apiserver.ts'
import { type Application, Load, plainApplication } from './load.ts'
import { holdLock } from './lock.ts'
import { longestPauseDuring, pausesOfSwitch } from './pauses.ts'
import { outputOf, startCoracle } from './programs.ts'

export interface MoveOptions {
  readonly etcd: string
  /** Path to kube-apiserver, or null to use plain etcd clients. */
  readonly kubeApiserver: string | null
  /** Delay between migration steps. */
  readonly waitSeconds: number
  readonly maxPauseMs: number
  /** Minimum acknowledged writes per second for each cluster. */
  readonly minRate: number
  readonly keys: number
  readonly leases: number
  readonly interruption: AbortSignal
}

/** Rejects if the migration fails. Invariant failures are reported as a {@link Violation}. */
export async function runMove(directory: string, options: MoveOptions): Promise<void> {
  const { waitSeconds, kubeApiserver: program, interruption: signal } = options
  const begun = performance.now()
  const note = (text: string): void =>
    console.log(`${((performance.now() - begun) / 1_000).toFixed(0).padStart(5)} s  ${text}`)
  const wait = (share = 1): Promise<void> =>
    setTimeout(1_000 * waitSeconds * share, undefined, { signal })
  const startApplication = async ({ urls }: Side): Promise<Application> =>
    program === null ? plainApplication(urls) : kubeApiserver(urls, { program, directory })

  await using old = await startOld(directory, options.etcd)
  await fill(old.client, options)
  await using before = await startApplication(old)
  await using load = new Load(before)
  await using lock = await holdLock(old.client, Math.min(Math.max(waitSeconds / 2, 5), 15))
  note(`etcd ${(await old.client.status()).version} is under load`)

  await using next = await startNew(directory, old, [
    `--auto-compaction-retention=${Math.ceil(1 + waitSeconds / 4)}s`,
  ])
  const clients = { old: old.client, next: next.client }
  const migrate = (...flags: string[]): Child =>
    startCoracle('migrate', `--from=${old.urls.join()}`, `--to=${next.urls.join()}`, ...flags)
  await using _ = lock.contendAt(next.client)
  await using compactor = compactBehind(clients, Math.max(3_000, (1_000 * waitSeconds) / 8))
  note('the new cluster is started')
  await wait()

  // Prefer short delays, so that the migration command is usually killed while it is still catching
  // up.
  const share = Math.random() ** 3
  const restored = await revisionOf(next.client)
  await using killed = migrate()
  await killed.started(
    until('the command copies', async () => (await revisionOf(next.client)) > restored),
  )
  await wait(share)
  await killed[Symbol.asyncDispose]()
  note(
    `the command is killed at revision ${await revisionOf(next.client)} of ${await revisionOf(old.client)}; it began at ${restored}`,
  )
  await using command = migrate()
  await wait(1 - share)
  await until('the old cluster has compacted', () => hasCompacted(old.client, restored))

  note(`switching under ${load.summary}`)
  const oldRate = load.rate
  const { switchMs, beforeMs, afterMs } = await pausesOfSwitch(clients, () => {
    command.enter('switch')
    return outputOf(command)
  })
  note(
    `writes paused for ${switchMs} ms (the command measured ${/for (\d+ ms)/.exec(command.output)?.[1]}); for at most ${beforeMs} ms before, and ${afterMs} ms after`,
  )
  if (!(await hasCompacted(next.client, restored)))
    throw new Violation('compactions are copied', `the new cluster still has revision ${restored}`)
  for (const each of [load, before, compactor]) await each[Symbol.asyncDispose]()
  note(`both clusters have ${await checkEqual(clients)}`)

  await using after = await startApplication(next)
  await load.checkAt(after)
  await using movedLoad = new Load(after)
  await outputOf(migrate('--switch'))
  await outputOf(migrate('--finish'), 1)
  await wait()
  await old.stop()
  const finishMs = await longestPauseDuring(next.client, () => outputOf(migrate('--finish')))
  await lock.handedOver()
  note(`finished with a pause of at most ${finishMs} ms, under ${movedLoad.summary}`)
  note('the lock had one holder at a time')
  await after.write('last', 'write')
  const pauseMs = Math.max(switchMs, beforeMs, afterMs, finishMs)
  if (pauseMs > options.maxPauseMs)
    throw new Violation('every pause is short', `the longest was ${pauseMs} ms`)
  const rate = Math.min(oldRate, movedLoad.rate)
  if (rate < options.minRate)
    throw new Error(`a cluster acknowledged only ${rate} writes/s, so the run proves too little`)
}
