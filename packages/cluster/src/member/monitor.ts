import type { NodeId, RaftNode, Waiting } from '@coracle/raft-core'
import { bindContext } from '@coracle/raft-core/internal'
import type { Health } from '../health.ts'
import { describePeer } from '../protocol/describe.ts'
import type { Report } from '../protocol/messages.ts'
import { listWarnings } from '../protocol/warnings.ts'
import { countTolerance } from '../protocol/zones.ts'
import type { MemberContext } from './context.ts'
import type { Supervisor } from './supervisor.ts'
import { describeStranger } from './peer-poller.ts'
import { ReadinessProbe } from './readiness-probe.ts'

/** Adds a full disk, exhausted file descriptors and a corrupt state machine to a health report. */
export function withDiskProblems(
  health: Health,
  { space, settings }: Pick<MemberContext, 'space' | 'settings'>,
): Health {
  const warnings = [...space.warnings(), ...health.warnings]
  const all = { ...health, isReady: health.isReady && !space.isFull(), warnings }
  const { corruption } = settings.warnings
  return corruption === null ? all : notReady(all, corruption)
}

export function notReady(health: Health, warning: string): Health {
  return { ...health, isReady: false, warnings: [warning, ...health.warnings] }
}

/** Reports a member's health and logs leader changes. */
export class Monitor {
  readonly #node: RaftNode
  readonly #context: MemberContext
  readonly #supervisor: Supervisor
  readonly #readiness: ReadinessProbe
  #leaderChanges = 0
  /** The in-flight health request to the leader. Concurrent `fetchHealth` calls share it. */
  #asking: Promise<Report | undefined> | null = null
  readonly #askLeader = bindContext(() => this.#supervisor.askLeader())

  constructor(node: RaftNode, context: MemberContext, supervisor: Supervisor) {
    this.#node = node
    this.#context = context
    this.#supervisor = supervisor
    this.#readiness = new ReadinessProbe(node, context)
    context.lifetime.spawn(this.#logElections())
  }

  health(): Health {
    return this.#toHealth(this.#supervisor.autopilot.report())
  }

  async fetchHealth({ signal }: Waiting): Promise<Health> {
    signal?.throwIfAborted()
    if (this.#context.lifetime.signal.aborted || this.#node.status().role === 'leader')
      return this.health()
    this.#asking ??= this.#askLeader().finally(() => (this.#asking = null))
    const report = await this.#asking
    signal?.throwIfAborted()
    return this.#toHealth(report)
  }

  #toHealth(report: Report | undefined): Health {
    const { settings, presence, lifetime, links } = this.#context
    const { poller, conflicts } = this.#supervisor
    const status = this.#node.status()
    const { id, term, commitIndex, appliedIndex, membership } = status
    const leader = lifetime.signal.aborted ? null : poller.findLeader(status)
    const progress = leader === null ? undefined : report?.progress
    const members = membership.peers.map((peer) => {
      const known = progress?.find((each) => each.id === peer.id)
      const { lag = null, silentMs = null, zone } = known ?? {}
      const part = membership.voters.includes(peer.id) ? 'voter' : 'learner'
      const role = peer.id === leader ? 'leader' : part
      return { ...peer, role, lag, silentMs, ...(zone === undefined ? {} : { zone }) } as const
    })
    const trouble =
      leader === null ? 'this member has no leader' : this.#readiness.findTrouble(status)
    const isApplied = commitIndex - appliedIndex <= settings.node.maxPromotionLag
    const isServing = presence.phase === 'serving' && isApplied && !conflicts.isOutweighed
    const certificateExpirySeconds = links.transport.certificateExpirySeconds?.() ?? null
    const health = {
      id,
      clusterId: presence.sender.clusterId ?? null,
      isReady: isServing && trouble === null,
      leader,
      term,
      commitIndex,
      appliedIndex,
      leaderChanges: this.#leaderChanges,
      tolerance:
        leader === null ? 0 : progress === undefined ? null : countTolerance(membership, progress),
      members,
      ...(certificateExpirySeconds === null ? {} : { certificateExpirySeconds }),
      warnings: [
        ...(trouble === null ? [] : [trouble]),
        ...(progress === undefined ? [] : listWarnings(membership, progress, settings)),
        ...(status.snapshotFailure === undefined ? [] : [status.snapshotFailure]),
        ...poller.strangers.map(describeStranger),
        ...conflicts.warnings,
      ],
    }
    return withDiskProblems(health, this.#context)
  }

  async #logElections(): Promise<void> {
    const { self, settings } = this.#context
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
        message: `${describePeer({ id: leader, address })} was elected leader in term ${term}`,
        fields: { leader, address, term, isSelf: leader === self.id },
      })
    }
  }
}
