import {
  bindContext,
  type Membership,
  type NodeId,
  type RaftNode,
  type Waiting,
} from '@coracle/raft-core'
import type { Health } from '../health.ts'
import { describePeer } from '../protocol/describe.ts'
import type { Progress, Report } from '../protocol/messages.ts'
import type { Parts } from './parts.ts'
import type { Supervisor } from './supervisor.ts'
import { describeStranger } from './survey.ts'

/** Reports the health of a member, and logs its elections. */
export class Monitor {
  readonly #node: RaftNode
  readonly #parts: Parts
  readonly #supervisor: Supervisor
  #leaderChanges = 0
  /** Callers share the request in flight. */
  #asking: Promise<Report | undefined> | null = null
  readonly #askLeader = bindContext(() => this.#supervisor.askLeader())

  constructor(node: RaftNode, parts: Parts, supervisor: Supervisor) {
    this.#node = node
    this.#parts = parts
    this.#supervisor = supervisor
    parts.lifetime.spawn(this.#logElections())
  }

  health(): Health {
    return this.#toHealth(this.#supervisor.steward.report())
  }

  async fetchHealth({ signal }: Waiting): Promise<Health> {
    signal?.throwIfAborted()
    if (this.#parts.lifetime.signal.aborted || this.#node.status().role === 'leader')
      return this.health()
    this.#asking ??= this.#askLeader().finally(() => (this.#asking = null))
    const report = await this.#asking
    signal?.throwIfAborted()
    return this.#toHealth(report)
  }

  #toHealth(report: Report | undefined): Health {
    const { settings, presence, lifetime } = this.#parts
    const { survey } = this.#supervisor
    const status = this.#node.status()
    const { id, term, commitIndex, appliedIndex, membership } = status
    const leader = lifetime.signal.aborted ? null : survey.findLeader(status)
    const progress = leader === null ? undefined : report?.progress
    const members = membership.peers.map((peer) => {
      const { lag = null, silentMs = null } = progress?.find((each) => each.id === peer.id) ?? {}
      const part = membership.voters.includes(peer.id) ? 'voter' : 'learner'
      return { ...peer, role: peer.id === leader ? 'leader' : part, lag, silentMs } as const
    })
    const silent = members.filter(
      ({ role, silentMs }) => role === 'voter' && (silentMs ?? 0) >= settings.electionMs,
    )
    const isApplied = commitIndex - appliedIndex <= settings.node.maxPromotionLag
    return {
      id,
      clusterId: presence.sender.clusterId ?? null,
      isReady: presence.phase === 'serving' && leader !== null && isApplied,
      leader,
      term,
      commitIndex,
      appliedIndex,
      leaderChanges: this.#leaderChanges,
      tolerance:
        leader === null ? 0 : progress === undefined ? null : countSpareVotes(membership, progress),
      members,
      warnings: [
        ...this.#parts.space.warnings(),
        ...(leader === null ? ['this member hears from no leader'] : []),
        ...silent.map((voter) => `the voter ${describePeer(voter)} does not answer`),
        ...survey.strangers.map(describeStranger),
      ],
    }
  }

  async #logElections(): Promise<void> {
    const { self, settings } = this.#parts
    let known: { readonly leader: NodeId | null; readonly term: number } = { leader: null, term: 0 }
    for await (const { leader, term, membership } of this.#node.watch()) {
      if (leader === known.leader && (leader === null || term === known.term)) continue
      if (leader === null) {
        const fields = { leader: known.leader, term }
        settings.log({ level: 'info', type: 'leader-lost', message: 'there is no leader', fields })
        known = { leader, term: known.term }
        continue
      }
      if (term !== known.term) this.#leaderChanges += 1
      known = { leader, term }
      const address = membership.peers.find(({ id }) => id === leader)?.address ?? ''
      settings.log({
        level: 'info',
        type: 'leader-elected',
        message: `${describePeer({ id: leader, address })} leads in term ${term}`,
        fields: { leader, address, term, isSelf: leader === self.id },
      })
    }
  }
}

/** During joint consensus, both sets of voters need their majority (§6). */
function countSpareVotes({ voters, outgoing }: Membership, progress: readonly Progress[]): number {
  const spare = [voters, outgoing]
    .filter(({ length }) => length > 0)
    .map(
      (ids) =>
        progress.filter(({ id, isResponsive }) => isResponsive && ids.includes(id)).length -
        (Math.floor(ids.length / 2) + 1),
    )
  return Math.max(0, Math.min(...spare))
}
