/** Runs a live migration up to and including the cutover. Resumes an interrupted migration. */
import { createInterface } from 'node:readline'
import { alongside, fetchRevision, type Task } from '@coracle/backup/internal'
import { explain } from '../../../base/log/explain.ts'
import { MigrationError } from '../operator/error.ts'
import { say } from '../operator/say.ts'
import { compareKeys, compareUsers } from './compare.ts'
import { HOW_TO_FINISH } from './completion.ts'
import { TargetFollower } from './follower.ts'
import { freezeFor } from './freeze.ts'
import { settleLeases } from './leases.ts'
import { fetchFreezeWarning } from './old-etcd.ts'
import { Progress } from './progress.ts'
import {
  fetchBothRevisions,
  fetchMigrationStatus,
  follow,
  type MigrationStatus,
} from './migration-status.ts'
import { switchOver } from './switch.ts'
import type { Clusters } from './target.ts'
import { withRetries } from './tasks.ts'

export interface MigrationOptions {
  /**
   * When to switch over: on confirmation (`ask`), as soon as possible (`switch`) or never
   * (`follow`).
   */
  readonly mode: 'ask' | 'switch' | 'follow'
  readonly signal: AbortSignal
}

export async function migrateLive(clusters: Clusters, options: MigrationOptions): Promise<void> {
  const { target } = clusters
  const status = await fetchMigrationStatus(clusters)
  // The clusters may have diverged, so the operator must decide which to keep.
  if (status.phase === 'split')
    throw new MigrationError(
      'both clusters accept writes: the alarm of the old one was cleared after the switch. To continue at the old cluster, rerun the command with --abort. To continue at the new one, stop the old one, and use --finish',
    )
  const warning = await fetchFreezeWarning(clusters.source)
  if (warning !== null) say(warning)
  const move = status.phase === 'switched' ? null : new LiveMigration(clusters, status, options)
  const pause = (await move?.run()) ?? 'An earlier command has switched.'
  try {
    // Resend the cutover request, because an etcd target does not record whether a previous run
    // completed it.
    if (!target.hasPhases) await target.enter('switched', status.state)
    // Print the new endpoints now, because the lease sync below can be slow. Clients cannot write
    // until the operator points them to the new cluster.
    say(`Clients use these endpoints from now on: ${target.urls.join(',')}`)
    await settleLeases(clusters, { known: move?.leases ?? null, signal: options.signal })
    say(`The new cluster has everything up to revision ${await fetchRevision(clusters.source)}. ${pause}
The old cluster serves reads only, and its data is stale from now on. Running \`etcdctl alarm disarm\` on it would let both clusters accept writes.
${target.hasPhases ? HOW_TO_FINISH : adviceOnLeases(status)}`)
  } catch (cause) {
    throw new MigrationError(
      `the switch is done, and clients must use ${target.urls.join(',')}. Leases that have no keys may not have been copied, so rerun the command: ${explain(cause)}`,
      { cause },
    )
  }
}

function adviceOnLeases({ isSourceCoracle }: MigrationStatus): string {
  return isSourceCoracle
    ? 'The old cluster no longer renews leases: their holders must move within the TTL.'
    : 'Stop the old cluster now: it still renews leases whose copies expire, so a lock can get two holders.'
}

class LiveMigration {
  readonly #clusters: Clusters
  readonly #status: MigrationStatus
  readonly #options: MigrationOptions
  readonly #follower: TargetFollower
  readonly #progress = new Progress()

  constructor(clusters: Clusters, status: MigrationStatus, options: MigrationOptions) {
    this.#clusters = clusters
    this.#status = status
    this.#options = options
    this.#follower = new TargetFollower(clusters)
  }

  /** The IDs of the leases copied to the target. */
  get leases(): ReadonlySet<bigint> {
    return this.#follower.leases
  }

  /**
   * Replicates the data and performs the cutover. Returns a message that reports the write
   * downtime.
   */
  async run(): Promise<string> {
    const { source, target } = this.#clusters
    using progress = this.#progress
    const hold = this.#withRetries((signal) => target.holdLeases(signal))
    const replay = this.#withRetries((signal) => this.#follower.run(signal))
    const show = this.#withRetries((signal) => progress.showLag(source, this.#follower, signal))
    // Keep the target's leases alive until the cutover completes. If a lease expired there,
    // deleting its keys would create a revision that the source does not have.
    return await alongside([hold], this.#options.signal, async (held) => {
      await this.#begin(held)
      return alongside([replay, show], held, (signal) =>
        this.#isInterrupted && this.#options.mode !== 'follow'
          ? this.#resume(signal)
          : this.#switch(signal),
      )
    })
  }

  /**
   * Whether a previous run was interrupted in the middle of the cutover, leaving the source
   * read-only.
   */
  get #isInterrupted(): boolean {
    const { phase, state, freezes } = this.#status
    const { attempt } = freezeFor(this.#clusters.target, state)
    return phase === 'frozen' && freezes.some((each) => each.attempt === attempt)
  }

  /**
   * Starts replication. If the target was created without --follow, first verifies that no client
   * has modified its keys.
   */
  async #begin(signal: AbortSignal): Promise<void> {
    const { phase, state } = this.#status
    const { copied } = await fetchBothRevisions(this.#clusters)
    if (phase === 'apart') await compareKeys(this.#clusters, signal)
    if (state.source === '') await follow(this.#clusters, state, copied)
  }

  async #switch(signal: AbortSignal): Promise<string> {
    const follower = this.#follower
    const isResumed = this.#status.freezes.length > 0
    const catchUp = this.#withRetries((ended) => follower.caughtUp(ended))
    const reconcile = this.#withRetries((ended) => follower.reconcile(ended))
    const reconcileForever = this.#withRetries((ended) => follower.reconcileForever(ended))
    if (isResumed)
      this.#progress.say(
        'The old cluster rejects writes because of an earlier switch; --abort re-enables them.',
      )
    if (this.#options.mode === 'follow') return reconcileForever(signal)
    if (this.#options.mode === 'ask')
      await alongside([reconcileForever], signal, (ended) => this.#confirmSwitch(ended))
    // To minimise downtime, compare the clusters while the source still accepts writes. Catch up
    // again afterwards, so that little remains to replicate once writes are blocked.
    await catchUp(signal)
    this.#progress.say('comparing the clusters')
    await this.#withRetries((ended) => compareKeys(this.#clusters, ended))(signal)
    await this.#withRetries(() => compareUsers(this.#clusters))(signal)
    await reconcile(signal)
    await catchUp(signal)
    this.#progress.say('stopping writes at the old cluster')
    const pauseMs = await switchOver(this.#clusters, { follower, isResumed, signal })
    return isResumed ? RESUMED : `No cluster accepted writes for ${Math.ceil(pauseMs)} ms.`
  }

  /**
   * Resumes an interrupted cutover. Skips the data comparison, because it passed in the previous
   * run and writes are still blocked.
   */
  async #resume(signal: AbortSignal): Promise<string> {
    this.#progress.say('completing an interrupted switch: no cluster accepts writes')
    await switchOver(this.#clusters, { follower: this.#follower, isResumed: true, signal })
    return RESUMED
  }

  /** Resolves when the operator enters `switch`. */
  async #confirmSwitch(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted()
    this.#progress.say('Enter `switch` to move clients to the new cluster.')
    const lines = createInterface({ input: process.stdin, signal })
    for await (const line of lines) if (line.trim() === 'switch') return lines.close()
    signal.throwIfAborted()
    throw new MigrationError(
      'the input has ended; --switch switches over without prompting, and --follow only replicates',
    )
  }

  #withRetries<Result>(task: Task<Result>): Task<Result> {
    return withRetries(task, (problem) => this.#progress.problem(problem))
  }
}

const RESUMED = 'No cluster had accepted writes since the earlier switch.'
