import type { AppendBatch } from '../contracts/storage.ts'
import type { InstallSnapshot } from '../messages.ts'
import type { ProtocolOptions } from '../options.ts'
import type { Entry, LogIndex, MembershipChange, NodeId, Position, SnapshotMeta } from '../types.ts'
import { stateOf } from './inspect.ts'
import { checkStart, checkState, checkStep, type Summary, summarize } from './invariants.ts'
import {
  type Effects,
  type MembershipOutcome,
  type ProposeOutcome,
  type ProtocolMessage,
  Raft,
  type RaftInit,
} from './raft.ts'

/**
 * A subclass of {@link Raft} that checks all invariants after every input, and throws
 * {@link InvariantError} on a violation. Use it in tests and simulations to detect bugs as early as
 * possible.
 */
export class CheckedRaft extends Raft {
  #before: Summary

  constructor(init: RaftInit) {
    super(init)
    checkState(stateOf(this))
    checkStart(init.stored, stateOf(this))
    this.#before = summarize(stateOf(this))
  }

  /** Checks the invariants, then returns its argument unchanged. */
  #checked<Answer>(answer: Answer): Answer {
    const state = stateOf(this)
    checkState(state)
    checkStep(this.#before, state)
    this.#before = summarize(state)
    return answer
  }

  override clock(now: number): void {
    this.#checked(super.clock(now))
  }

  override passIdleTime(now: number): void {
    this.#checked(super.passIdleTime(now))
  }

  override setResponsive(isResponsive: (id: NodeId) => boolean): void {
    this.#checked(super.setResponsive(isResponsive))
  }

  override suspendProbation(): void {
    this.#checked(super.suspendProbation())
  }

  override seekLeader(): void {
    this.#checked(super.seekLeader())
  }

  override tick(): void {
    this.#checked(super.tick())
  }

  override step(message: ProtocolMessage): void {
    this.#checked(super.step(message))
  }

  override peerUnreachable(id: NodeId): void {
    this.#checked(super.peerUnreachable(id))
  }

  override peerDown(id: NodeId): void {
    this.#checked(super.peerDown(id))
  }

  override awaitInitialMembers(): void {
    this.#checked(super.awaitInitialMembers())
  }

  override peerUp(id: NodeId): void {
    this.#checked(super.peerUp(id))
  }

  override admit(count: number, ownEntries?: number): ReturnType<Raft['admit']> {
    return this.#checked(super.admit(count, ownEntries))
  }

  override propose(...args: Parameters<Raft['propose']>): ProposeOutcome {
    return this.#checked(super.propose(...args))
  }

  override readIndex(id: number): void {
    this.#checked(super.readIndex(id))
  }

  override transferLeadership(to: NodeId | null): NodeId | null {
    return this.#checked(super.transferLeadership(to))
  }

  override changeMembership(
    changes: readonly MembershipChange[],
    expectedIndex: LogIndex | null,
  ): MembershipOutcome {
    return this.#checked(super.changeMembership(changes, expectedIndex))
  }

  override planMembership(
    changes: readonly MembershipChange[],
    expectedIndex: LogIndex | null,
  ): ReturnType<Raft['planMembership']> {
    return this.#checked(super.planMembership(changes, expectedIndex))
  }

  override pollMembers(): ReturnType<Raft['pollMembers']> {
    return this.#checked(super.pollMembers())
  }

  override probeInitialMembers(): void {
    this.#checked(super.probeInitialMembers())
  }

  override saveCommitIndex(atLeast: LogIndex): void {
    this.#checked(super.saveCommitIndex(atLeast))
  }

  override idleWrite(): AppendBatch | null {
    return this.#checked(super.idleWrite())
  }

  override finalWrite(): AppendBatch | null {
    return this.#checked(super.finalWrite())
  }

  override campaign(): void {
    this.#checked(super.campaign())
  }

  override forgetLeader(): boolean {
    return this.#checked(super.forgetLeader())
  }

  override reconfigure(options: ProtocolOptions): void {
    this.#checked(super.reconfigure(options))
  }

  override appendDone(): void {
    this.#checked(super.appendDone())
  }

  override applied(...args: Parameters<Raft['applied']>): void {
    this.#checked(super.applied(...args))
  }

  override entriesFetched(id: number, entries: readonly Entry[] | null): void {
    this.#checked(super.entriesFetched(id, entries))
  }

  override announceSnapshot(to: NodeId, meta: SnapshotMeta): InstallSnapshot | null {
    return this.#checked(super.announceSnapshot(to, meta))
  }

  override snapshotSent(to: NodeId, received: boolean): void {
    this.#checked(super.snapshotSent(to, received))
  }

  override wantsSnapshot(message: InstallSnapshot): boolean {
    return this.#checked(super.wantsSnapshot(message))
  }

  override installSnapshot(message: InstallSnapshot): boolean {
    return this.#checked(super.installSnapshot(message))
  }

  override compact(index: LogIndex, options?: { readonly force?: boolean }): Position | null {
    return this.#checked(super.compact(index, options))
  }

  override effects(): Effects {
    return this.#checked(super.effects())
  }
}
