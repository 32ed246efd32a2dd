import type { Peer, RaftNode } from '@coracle/raft-core'
import { drawId, type MemberData } from '../data/member-data.ts'
import type { Settings } from '../options.ts'
import type { MemberReply, Phase, Sender } from '../protocol/messages.ts'

/** The state that this process advertises to its peers. */
export class Presence {
  phase: Phase
  /** The Raft node, or null if it has not started yet. */
  node: Pick<RaftNode, 'status'> | null = null
  readonly process: string
  readonly #self: Peer
  readonly #settings: Settings
  readonly #data: MemberData

  constructor(self: Peer, settings: Settings, data: MemberData) {
    this.phase = data.isEmpty ? 'empty' : 'checking'
    this.process = drawId(settings.environment)
    this.#self = self
    this.#settings = settings
    this.#data = data
  }

  get sender(): Sender {
    const status = this.node?.status()
    const commitIndex =
      status === undefined
        ? this.#data.atStart.commitIndex
        : Math.min(status.commitIndex, status.durableIndex)
    const { id, address } = this.#self
    const { voters, isPreferred, zone, node } = this.#settings
    const clusterId = this.#data.findClusterId(commitIndex)
    return {
      id,
      address,
      process: this.process,
      clusterId,
      phase: this.phase,
      voters,
      isPreferred,
      leaderPriority: node.leaderPriority,
      zone,
    }
  }

  get reply(): MemberReply & { readonly from: Sender } {
    const { membership, membershipIndex, commitIndex } = this.node?.status() ?? this.#data.atStart
    const { founders, join } = this.#settings
    return {
      state: this.phase === 'checking' ? 'checking' : 'member',
      from: this.sender,
      membership,
      membershipIndex,
      isCommitted: membershipIndex <= commitIndex,
      last: this.#data.last,
      contacts: [...founders, ...join],
    }
  }
}
