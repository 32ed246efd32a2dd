import type { LogIndex, Membership, NodeId, NodeStatus } from '@coracle/raft-core'
import { runAfter } from '@coracle/raft-core/internal'
import { UNCHECKED } from '../source-comparison/members.ts'
import type { ChecksumEntry, Fingerprint } from '../state/entries.ts'
import type { FingerprintChannel } from './fingerprint-channel.ts'
import { formatPeers, ignoreRaftError, propose, type ReplicaDeps } from './tasks.ts'

/** A batch that was applied at `index`, and whose results depend on the entry at `suspectIndex`. */
export interface Held {
  readonly index: LogIndex
  readonly suspectIndex: LogIndex
  readonly sinceMs: number
}

/** How long a majority waits for the other voters before the log is used, as a fraction of a tick. */
const GRACE_TICKS = 1 / 20

/**
 * Decides when no repair can undo the results of a batch, and gathers the evidence. One of these
 * conditions must hold:
 *
 * 1. All voters have this replica's fingerprint.
 * 2. A majority has it, and the log records that. Without the record, a member of that majority
 *    could restart with other code, and the remaining states would outvote the results.
 * 3. A later consistency check has kept the state.
 */
export class Confirmations {
  readonly #deps: ReplicaDeps
  /** Called when a held batch may have become confirmed or overdue. */
  readonly #onProgress: () => void
  #isVoter = false
  /** Whether the log confirmed the last batch before all voters did, as when one is down. */
  #lacksVoter = false
  #confirmedAtMs = -Infinity
  #isInGrace = false
  /** The last batch for which the grace period has ended. */
  #overdueIndex: LogIndex = 0
  /** The last batch whose majority this replica has proposed to the log. */
  #proposedIndex: LogIndex = 0
  /** The last batch whose fingerprint this replica has written to the log on request. */
  #witnessedIndex: LogIndex = 0
  /** While fingerprints are requested through the log, the members whose messages have arrived. */
  #reachable: Set<NodeId> | null = null

  constructor(deps: ReplicaDeps, channel: FingerprintChannel, onProgress: () => void) {
    this.#deps = deps
    this.#onProgress = onProgress
    this.observe(deps.node.status())
    deps.local.tellCaller = (caller, fingerprint) => {
      if (this.#isVoter) channel.send(caller, fingerprint)
    }
    channel.onFingerprint = (from, fingerprint) => {
      deps.local.divergence.witnesses.add(from, fingerprint)
      this.#noteReachable(from)
      onProgress()
    }
  }

  /** Whether the next batch must request the voters' fingerprints through the log. */
  get asksWitnesses(): boolean {
    return this.#reachable !== null
  }

  observe({ id, membership: { voters, outgoing } }: NodeStatus): void {
    this.#isVoter = voters.includes(id) || outgoing.includes(id)
  }

  /**
   * Releases the confirmed batches, oldest first. If only the log can confirm the next one, proposes
   * the entry for it.
   */
  release<Key>(batches: ReadonlyMap<Key, Held>, release: (key: Key) => void): void {
    const { node, local, settings } = this.#deps
    const { divergence } = local
    if (batches.size === 0 || !local.isTrusted) return
    const { membership } = node.status()
    // After a sole voter's crash, a check prefers a learner, which may have computed other results.
    const needsRecord = membership.voters.length === 1 && membership.peers.length > 1
    const unanimousIndex = needsRecord ? 0 : this.#findMatchedIndex(membership, (voters) => voters)
    for (const [key, { index, suspectIndex }] of batches) {
      if (index <= unanimousIndex) this.#lacksVoter = false
      else if (index <= divergence.fingerprints.lineage.agreedIndex) this.#lacksVoter = true
      else if (!divergence.isConfirmed(suspectIndex)) return this.#recordMajority(index, membership)
      this.#confirmedAtMs = settings.environment.now()
      release(key)
    }
  }

  /** Whether fingerprints cannot confirm the oldest held batch. */
  needsCheck({ index, sinceMs }: Held): boolean {
    const { local, settings } = this.#deps
    const { fingerprints, witnesses } = local.divergence
    if (!fingerprints.lineage.past.has(index) || witnesses.disputing.size > 0) return true
    // A check would only add to the work of a majority that is slow, but still confirms calls.
    const waitedMs = settings.environment.now() - Math.max(sinceMs, this.#confirmedAtMs)
    return waitedMs >= settings.electionMs
  }

  /** Returns the fields for the periodic `receipt` entry. */
  takeReceipt(oldest: Held | undefined): Pick<ChecksumEntry, 'agreed' | 'asksWitnesses'> {
    const { node, local, settings } = this.#deps
    const agreed = this.#findMajority(node.status().membership)
    if (agreed !== undefined) {
      this.#proposedIndex = agreed[0]
      return { agreed }
    }
    if (oldest === undefined || !local.divergence.fingerprints.isActive) return {}
    const waitedMs = settings.environment.now() - Math.max(oldest.sinceMs, this.#confirmedAtMs)
    if (waitedMs < settings.node.tickMs) return {}
    // The messages were lost, or this member reaches only the leader.
    this.#reachable = new Set([node.id])
    return { asksWitnesses: true }
  }

  /** Writes this voter's latest fingerprint to the log, if a caller has requested it. */
  answer(): void {
    const { node, local, tasks } = this.#deps
    const { fingerprints } = local.divergence
    const findDue = (): Fingerprint | undefined => {
      const { batchIndex, agreedIndex } = fingerprints.lineage
      const isDue = local.askedIndex > Math.max(this.#witnessedIndex, agreedIndex)
      return isDue && this.#isVoter && local.isTrusted ? fingerprints.at(batchIndex) : undefined
    }
    if (findDue() === undefined) return
    tasks.start('witness', 0, async () => {
      for (let due = findDue(); due !== undefined; due = findDue()) {
        await this.#propose({ witness: [node.id, due] })
        this.#witnessedIndex = due[0]
      }
    })
  }

  /** Returns why a batch is still held. */
  explain({ index }: Held): string {
    const { node, local } = this.#deps
    const { fingerprints, witnesses } = local.divergence
    if (!fingerprints.isActive) return UNCHECKED
    if (!local.isTrusted) return 'this replica may have diverged, and has not been repaired yet'
    const { peers, voters } = node.status().membership
    const others = peers.filter(({ id }) => id !== node.id && voters.includes(id))
    const disputing = others.filter(({ id }) => witnesses.disputing.has(id))
    if (disputing.length > 0)
      return `${formatPeers(disputing)} computed other results or changes than this replica`
    const slow = others.filter(({ id }) => witnesses.indexOf(id) < index)
    if (slow.length === 0) return 'the confirmation has not been committed to the log'
    return `a majority must apply each call, and these voters are slow or down: ${formatPeers(slow)}`
  }

  #recordMajority(index: LogIndex, membership: Membership): void {
    const agreed = this.#findMajority(membership)
    if (agreed === undefined || agreed[0] < index || agreed[0] <= this.#proposedIndex) return
    if (!this.#lacksVoter && index > this.#overdueIndex) return this.#startGrace(agreed[0])
    this.#proposedIndex = agreed[0]
    // The periodic receipt repeats a proposal that fails.
    this.#propose({ agreed }).catch(ignoreRaftError)
  }

  #startGrace(index: LogIndex): void {
    if (this.#isInGrace) return
    const { environment, node } = this.#deps.settings
    this.#isInGrace = true
    runAfter(environment, node.tickMs * GRACE_TICKS, () => {
      this.#isInGrace = false
      this.#overdueIndex = index
      this.#onProgress()
    })
  }

  #noteReachable(member: NodeId): void {
    const reachable = this.#reachable?.add(member)
    if (reachable === undefined) return
    const { voters } = this.#deps.node.status().membership
    if (voters.filter((id) => reachable.has(id)).length >= majorityOf(voters.length))
      this.#reachable = null
  }

  /** Returns a majority's latest fingerprint, unless the log has it or would ignore it. */
  #findMajority(membership: Membership): Fingerprint | undefined {
    const { divergence, interpreter, isTrusted } = this.#deps.local
    const { fingerprints } = divergence
    const agreed = fingerprints.at(this.#findMatchedIndex(membership, majorityOf))
    if (agreed === undefined || !isTrusted) return undefined
    // The record would overrule a member that still has the original results.
    if (divergence.isReplayed && membership.peers.length > 1) return undefined
    return fingerprints.isAcceptable(agreed, interpreter.replicated.comparison) ? agreed : undefined
  }

  /** Returns the last batch at which a quorum of each voter set had this replica's fingerprint. */
  #findMatchedIndex(
    { voters, outgoing }: Membership,
    quorumOf: (voters: number) => number,
  ): LogIndex {
    const { node, local } = this.#deps
    const { fingerprints, witnesses } = local.divergence
    const { current, batchIndex } = fingerprints.lineage
    if (current === null) return 0
    const indexIn = (ids: readonly NodeId[]): LogIndex => {
      const matched = ids.map((id) => (id === node.id ? batchIndex : witnesses.indexOf(id)))
      return matched.sort((a, b) => b - a)[quorumOf(ids.length) - 1] ?? 0
    }
    return outgoing.length === 0 ? indexIn(voters) : Math.min(indexIn(voters), indexIn(outgoing))
  }

  #propose(evidence: Pick<ChecksumEntry, 'agreed' | 'witness'>): Promise<unknown> {
    return propose(this.#deps, { type: 'receipt', session: 0, receipts: [], ...evidence })
  }
}

function majorityOf(voters: number): number {
  return Math.floor(voters / 2) + 1
}
