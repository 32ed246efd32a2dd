/** Backup, restore, and recovery from a lost majority. */
import { assert, RaftError } from '../errors.ts'
import { processOf } from '../groups/replica-id.ts'
import { importSnapshot } from '../node/bootstrap-from-state.ts'
import { RECOVERY_TERM_STEP, recoverCluster } from '../node/recover-cluster.ts'
import type { Waiting } from '../node/requests.ts'
import { untilAborted, watchFailure } from '../node/snapshots/snapshot-stream.ts'
import { AbortScope } from '../waiting.ts'
import { decodeBackup, encodeBackup } from './backup-format.ts'
import type { HostedGroup, RecoverGroupOptions, RestoreGroupOptions } from './contract.ts'
import { checkUnused } from './create.ts'
import { nextGeneration } from './name-reuse.ts'
import { type Operation, runningGroup } from './operation.ts'
import { isSameGroup, type ReplicaState, type Survey } from './reports.ts'

export async function* backUpGroup<Group extends HostedGroup>(
  operation: Operation<Group>,
  waiting: Waiting,
): AsyncGenerator<Uint8Array> {
  const { context, replicas, name } = operation
  using scope = new AbortScope(context.signal, waiting.signal)
  const { signal } = scope
  const { node } = await runningGroup(operation)
  await node.read({ signal })
  for (;;) {
    const { position } = await node.snapshot({ signal })
    const snapshot = await replicas.get(name)?.member?.readSnapshot()
    if (!snapshot) throw new RaftError('STOPPED', 'the replica has stopped')
    if (snapshot.meta.position.index >= position.index)
      return yield* untilAborted(encodeBackup(snapshot.meta.position, snapshot.chunks), signal)
    // A sync point has discarded the snapshot in the meantime.
    await snapshot.chunks[Symbol.asyncIterator]().return?.()
  }
}

export async function restoreGroup<Group extends HostedGroup>(
  operation: Operation<Group>,
  backup: AsyncIterable<Uint8Array>,
  { firstCommands, signal }: RestoreGroupOptions,
): Promise<Group> {
  using scope = new AbortScope(operation.context.signal, signal)
  const input = watchFailure(backup, scope.signal)
  await importBackup(operation, input.chunks, firstCommands).finally(input.close)
  return await runningGroup(operation)
}

async function importBackup<Group extends HostedGroup>(
  { context, replicas, name }: Operation<Group>,
  backup: AsyncIterable<Uint8Array>,
  firstCommands: RestoreGroupOptions['firstCommands'],
): Promise<void> {
  const survey = await replicas.survey(name)
  await replicas.change(name, async (replica) => {
    const reports = new Map(survey).set(context.id, { ...replica.record, replica: null })
    checkUnused(reports, 'WRONG_STORAGE')
    await replica.create(
      { generation: nextGeneration(reports), state: 'importing' },
      survey.values(),
    )
    try {
      await using storage = context.disk.group(name, { createIfMissing: false })
      await storage.load()
      await decodeBackup(backup, ({ term, index }, chunks) =>
        importSnapshot(storage, chunks, {
          peer: { ...context.self(), id: replica.id },
          // A term that serves as a fencing token must not repeat.
          position: { term: term + RECOVERY_TERM_STEP, index },
          environment: context.shared.environment,
          firstCommands,
        }),
      )
    } catch (error) {
      await replica.discard({ ...replica.record, state: 'gone' })
      throw error
    }
    await replica.save({ ...replica.record, state: 'live' })
  })
}

export async function recoverGroup<Group extends HostedGroup>(
  operation: Operation<Group>,
  options: RecoverGroupOptions,
): Promise<Group> {
  const { context, replicas, name } = operation
  await runningGroup(operation)
  const survey = await replicas.survey(name)
  await replicas.change(name, async (replica) => {
    const { id, state } = replica
    if (state === null) refuse('this process has no running replica')
    if (state.peers.length === 1 && state.peers[0]?.id === id && !options.firstCommands) return
    checkSurvivor(state, new Map([...survey].filter(([process]) => process !== context.id)))
    await replica.stop()
    // From now on, the old members' reports must not affect this replica, even if it cannot start.
    const identity = { ...state.identity, term: state.last.term + RECOVERY_TERM_STEP }
    await replica.save({ ...replica.record, identity })
    try {
      await using storage = context.disk.group(name, { createIfMissing: false })
      const members = [{ ...context.self(), id }]
      const recovery = { id, members, commitUncertain: true, firstCommands: options.firstCommands }
      const opened = await options.openState?.()
      await recoverCluster(storage, {
        ...recovery,
        ...(opened && { stateMachine: opened.stateMachine }),
      }).finally(() => opened?.close())
    } catch (cause) {
      if (!(cause instanceof RaftError && cause.code === 'STATE_MISSING') || options.openState)
        throw cause
      const advice = "the log is incomplete without the state machine's files: pass openState"
      throw new RaftError('STATE_MISSING', `it was not recovered, because ${advice}`, { cause })
    } finally {
      replica.start()
    }
  })
  return await runningGroup(operation)
}

/** Silence does not prove that a majority is lost, but a reply proves that recovery would be wrong. */
function checkSurvivor(state: ReplicaState, survey: Survey): void {
  const { identity, last, leader } = state
  if (leader !== null && identity.voters.length > 1)
    refuse(`it has the leader ${processOf(leader)}`)
  const survivors = [...survey].filter(
    ([, report]) =>
      report?.state === 'live' && isSameGroup(identity, report.replica?.identity ?? identity),
  )
  const others = identity.voters.filter((voter) =>
    survivors.some(([process]) => process === processOf(voter)),
  )
  if (others.length > 0 && 2 * (others.length + 1) > identity.voters.length)
    refuse('a majority of its voters respond. Remove the lost ones with move instead')
  for (const [process, report] of survivors) {
    assert(report !== null, 'a survivor has replied')
    const theirs = report.replica?.last ?? refuse(`the replica on ${process} is not running`)
    if (theirs.term > last.term || (theirs.term === last.term && theirs.index > last.index))
      refuse(`${process} has a more recent log, so recover it there`)
  }
}

function refuse(why: string): never {
  throw new RaftError('RECOVERY_REFUSED', `nothing was changed, because ${why}`)
}
