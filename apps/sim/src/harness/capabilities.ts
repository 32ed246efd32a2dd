import type { Random } from '@coracle/simulator/internal'

/** The optional parts of the contracts that a run's adapters implement. */
export interface Capabilities {
  /**
   * Whether transports call `onUp` and `onDown`, and whether they declare it with
   * `reportsPeerStatus`.
   */
  readonly peerStatus: 'none' | 'undeclared' | 'declared'
  /** Whether entries and proposals use a separate channel, which other messages can overtake. */
  readonly hasBulkLane: boolean
  /** The limit that transports declare, if any. A larger message fails the run. */
  readonly maxMessageBytes: number | undefined
  /** Whether transports declare their `nodeId`. */
  readonly hasNodeId: boolean
  /** Whether transports forward `HeldSnapshot.base`, which incremental snapshots need. */
  readonly forwardsSnapshotBase: boolean
  /** Whether storage records its owner, in the deployments that can do without it. */
  readonly storesOwner: boolean
  /** Whether a `SequenceMachine` implements `prepareSnapshot` and `canSnapshot`. */
  readonly delaysSnapshots: boolean
  /** Whether a `SequenceMachine` applies commands while its snapshot is being read. */
  readonly capturesSnapshots: boolean
  /** Whether members run a `DatabaseMachine`, in the deployments that support one. */
  readonly hasSyncPoints: boolean
}

/** The capabilities of the TCP and gRPC transports are the most frequent ones. */
export function drawCapabilities(random: Random, maxMessageBytes: number): Capabilities {
  return {
    peerStatus: random.pick(['none', 'undeclared', 'declared', 'declared'] as const),
    hasBulkLane: random.chance(0.6),
    maxMessageBytes: random.chance(0.6) ? maxMessageBytes : undefined,
    hasNodeId: random.chance(0.6),
    forwardsSnapshotBase: random.chance(0.7),
    storesOwner: random.chance(0.7),
    delaysSnapshots: random.chance(0.3),
    capturesSnapshots: random.chance(0.5),
    hasSyncPoints: random.chance(0.4),
  }
}
