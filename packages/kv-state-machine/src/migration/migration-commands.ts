/**
 * Applies migration commands. Each command has preconditions, so retries never apply a write twice.
 */
import { type ClusterState, setRecords } from '../cluster/cluster-state.ts'
import type { Migration } from '../cluster/records.ts'
import { tryDecode } from '../commands/codes.ts'
import { failure } from '../commands/failure.ts'
import type { KvResult, LeaseGrantRequest } from '../commands/types.ts'
import { inOrder } from '../engine/index/leases.ts'
import { toKey } from '../engine/key.ts'
import type { MvccStore } from '../engine/mvcc/mvcc-store.ts'
import { type LeaseObserver, renewLeases } from '../lease/lease-commands.ts'
import { forEach, type IoTask, type Task } from '../tasks/task.ts'
import {
  decodeMigrationCommand,
  type LoggedCommand,
  type LoggedReplay,
  type MigrationTransition,
  type Part,
} from './migration-codec.ts'
import { isLeaseHeld, migrationAt, migrationRecords } from './migration-state.ts'

/** The state machine interface used by migration commands. */
export interface MigratingMachine {
  readonly mvcc: MvccStore
  readonly leaseObserver: LeaseObserver
  cluster(): ClusterState
  setCluster(cluster: ClusterState): void
  /** Applies an encoded command as if it were a separate Raft log entry. */
  apply(command: Uint8Array): KvResult | IoTask<KvResult>
}

export function* applyMigration(
  machine: MigratingMachine,
  command: LoggedCommand | null,
): IoTask<KvResult> {
  if (command === null) return failure('UNKNOWN_COMMAND')
  const migration = migrationAt(machine.cluster().records, machine.mvcc.revision)
  switch (command.type) {
    case 'transition':
      return yield* transition(machine, migration, command)
    case 'replay':
      return yield* replay(machine, migration, command)
    case 'part':
      return yield* addPart(machine, command)
  }
}

function* transition(
  machine: MigratingMachine,
  before: Migration,
  { phase, epoch, revision, source, sourceUrls }: MigrationTransition,
): IoTask<KvResult> {
  const { mvcc, leaseObserver } = machine
  const isCurrent = epoch === before.epoch && (revision === 0 || revision === mvcc.revision)
  if (!isCurrent) return toTxnResult(mvcc, false)
  const copiedRenewal = mvcc.leases.nextRenewal()
  const after = {
    phase,
    epoch: epoch + 1,
    revision: mvcc.revision,
    source,
    sourceUrls,
    copiedRenewal,
  }
  machine.setCluster(setRecords(machine.cluster(), migrationRecords(after)))
  // Renew the copied leases, because clients may have renewed them on the source cluster just
  // before it was shut down.
  if (phase === 'finished') {
    const held = mvcc.leases.byId.values().filter((lease) => isLeaseHeld(before, lease))
    yield* forEach(yield* inOrder(held), ({ id }) => {
      renewLeases(mvcc, { ids: [id] }, leaseObserver)
    })
  }
  return toTxnResult(mvcc, true)
}

/**
 * Applies a batch of changes from the source cluster. Key changes are rejected after cutover, but
 * lease changes are still accepted. Granting a lease does not create a revision, so leases can be
 * missing even after every revision has been replicated.
 */
function* replay(
  machine: MigratingMachine,
  migration: Migration,
  { granted, after, revisions, ended }: LoggedReplay,
): IoTask<KvResult> {
  const { mvcc } = machine
  const isDue =
    revisions.length === 0
      ? migration.phase === 'following' || migration.phase === 'switched'
      : migration.phase === 'following' && after === mvcc.revision
  if (!isDue) return toTxnResult(mvcc, false)
  yield* forEach(granted, (lease) => copyLease(machine, migration, lease))
  for (const [at, revision] of revisions.entries()) {
    const outcome = machine.apply(revision)
    const result = 'type' in outcome ? outcome : yield* outcome
    if (result.type === 'failure') return result
    // Each source revision must advance the local revision by exactly one. Otherwise the clusters
    // have diverged, for example because a deleted key did not exist here.
    if (mvcc.revision !== after + at + 1) return toTxnResult(mvcc, false)
    yield
  }
  yield* forEach(ended, (id) => removeLease(machine, migration, id))
  return toTxnResult(mvcc, true)
}

function copyLease(
  { mvcc, leaseObserver }: MigratingMachine,
  migration: Migration,
  { id, ttl }: LeaseGrantRequest,
): void {
  const known = mvcc.leases.get(id)
  if (known !== null && !isLeaseHeld(migration, known)) return
  const renewal =
    migration.phase === 'switched' ? migration.copiedRenewal : mvcc.leases.nextRenewal()
  leaseObserver.renewed(mvcc.leases.grant(id, ttl, renewal), known === null)
}

function removeLease(
  { mvcc, leaseObserver }: MigratingMachine,
  migration: Migration,
  id: bigint,
): void {
  const lease = mvcc.leases.get(id)
  if (lease === null || !isLeaseHeld(migration, lease) || mvcc.leases.keysOf(id).size > 0) return
  mvcc.leases.remove(id)
  leaseObserver.ended(id)
}

/**
 * Reassembles a chunked command. Chunks are buffered in the replicated state, so they survive a
 * snapshot.
 */
function* addPart(machine: MigratingMachine, part: Part): IoTask<KvResult> {
  const { checksum, count, index } = part
  const waiting = machine.cluster().records.migrationParts
  const isContinued = index > 0 && waiting?.checksum === checksum && waiting.count === count
  const earlier = isContinued ? waiting.chunks : []
  if (index !== earlier.length) return toTxnResult(machine.mvcc, false)
  const chunks = [...earlier, toKey(part.bytes)]
  if (chunks.length < count) {
    const migrationParts = { checksum, count, chunks }
    machine.setCluster(setRecords(machine.cluster(), { migrationParts }))
    return toTxnResult(machine.mvcc, true)
  }
  machine.setCluster(setRecords(machine.cluster(), { migrationParts: null }))
  return yield* applyMigration(machine, tryDecode(decodeMigrationCommand, yield* joined(chunks)))
}

function* joined(parts: readonly string[]): Task<Uint8Array> {
  const bytes = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0))
  let end = 0
  for (const part of parts) {
    for (let at = 0; at < part.length; at++) bytes[end++] = part.charCodeAt(at)
    yield
  }
  return bytes
}

function toTxnResult({ revision }: MvccStore, succeeded: boolean): KvResult {
  return { type: 'txn', succeeded, results: [], revision }
}
