import { RaftError, type Waiting } from '@coracle/raft-core'
import { encode } from '../codec/encode.ts'
import { ReplicaError } from '../errors.ts'
import type { Versions } from '../machine.ts'
import { failureOf } from '../state/outcome.ts'
import type { Checks } from './checks.ts'
import { saveState } from './maintenance.ts'
import { createRegistration, warnOfOtherCode } from './registration.ts'
import type { Parts } from './tasks.ts'
import type { Upgrades } from './upgrades.ts'

interface Running extends Parts {
  readonly versions: Versions
  readonly checks: Checks
  readonly upgrades: Upgrades
  /** Resolves at the next tick or change. Rejects when the start is aborted or the replica stops. */
  readonly next: (what: 'tick' | 'change') => Promise<void>
}

/** The steps between a member that has caught up and a replica that serves. */
export class Opening {
  readonly #parts: Running

  constructor(parts: Running) {
    this.#parts = parts
  }

  /** Opens the session of this process, and resolves with its id. */
  async register(waiting: Waiting): Promise<number> {
    const { node, local, versions } = this.#parts
    // Before it announces its version, so that the members with the old one are not held up.
    if (local.isTrusted) await this.#tryMigrations()
    for (;;) {
      const { index, result } = await this.#retry(() =>
        node.propose(encode(createRegistration(this.#parts, versions), 'entry'), waiting),
      )
      if (result !== true) continue
      warnOfOtherCode(this.#parts)
      return index
    }
  }

  /** Resolves when the state is the cluster's, and has the newest version that all members have. */
  async settle(): Promise<void> {
    const { local, upgrades } = this.#parts
    const { version } = local.interpreter.replicated
    const { finding } = local.standing
    // Members of format 1 cannot correct this one.
    if (finding !== null && local.interpreter.replicated.format === 1)
      throw local.standing.refusal(finding)
    await this.#retry(() => upgrades.reformat())
    await this.#awaitCheck()
    if (finding !== null) await this.#tryMigrations()
    await this.#retry(() => upgrades.upgrade())
    if (local.standing.isUnsaved || local.interpreter.replicated.version > version)
      await saveState(this.#parts).catch(unlessOperational)
  }

  async #tryMigrations(): Promise<void> {
    const { local, versions } = this.#parts
    const { version } = local.interpreter.replicated
    if (version === 0) return
    try {
      await local.slices.run(local.interpreter.migrateToNewest())
    } catch (cause) {
      throw new ReplicaError(
        'VERSION_MISSING',
        `the state cannot be migrated from version ${version} to ${versions.newest}, and is ` +
          `unchanged: ${failureOf(cause).message}. Correct migrate, or start the previous code`,
        { cause },
      )
    }
  }

  /** A state without doubt needs no verdict, so then the wait is short. */
  async #awaitCheck(): Promise<void> {
    const { node, local, settings, checks, next } = this.#parts
    const { standing, interpreter } = local
    let sinceMs = settings.environment.now()
    for (let status = node.status(); checks.isUnchecked(status); status = node.status()) {
      const { finding } = standing
      const { voters, doubts } = interpreter.replicated.comparison
      if (local.incoming?.chunks.length) sinceMs = local.incoming.progressAtMs
      const waitedMs = settings.environment.now() - sinceMs
      if (finding === null && waitedMs >= checks.patienceMs) return
      const isHopeless =
        (standing.own !== null && voters.every((id) => doubts?.get(id) === 'contradicted')) ||
        waitedMs >= Math.max(settings.timeoutMs, 4 * checks.patienceMs)
      if (finding?.doubt === 'contradicted' && isHopeless) throw standing.refusal(finding)
      checks.run(status)
      await next('change')
    }
  }

  /** Repeats a proposal after an operational error. */
  async #retry<Value>(propose: () => Promise<Value>): Promise<Value> {
    for (;;) {
      try {
        return await propose()
      } catch (cause) {
        if (!(cause instanceof RaftError) || cause.code === 'PROPOSAL_TOO_LARGE') throw cause
      }
      await this.#parts.next('tick')
    }
  }
}

/** For work that is tried again later, or that the next start makes up for. */
export function unlessOperational(error: unknown): void {
  if (!(error instanceof RaftError)) throw error
}
