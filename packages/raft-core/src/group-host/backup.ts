/** Backup and restore. */
import { RaftError } from '../errors.ts'
import { formatReplicaId } from '../shared-transport/replica-id.ts'
import { importSnapshot } from '../node/bootstrap-from-state.ts'
import { untilAborted, watchFailure } from '../node/snapshots/snapshot-stream.ts'
import { RECOVERY_TERM_STEP } from '../protocol/removal.ts'
import { decodeBackup, encodeBackup } from './backup-format.ts'
import type { HostedGroup, RestoreGroupOptions } from './contract.ts'
import { checkUnused } from './create.ts'
import { drawIdentity } from './identity.ts'
import { nextGeneration } from './name-reuse.ts'
import { afterEffect } from './effects.ts'
import { type Operation, runningGroup } from './operation.ts'
import { checkAllReplied, checkClaims } from './poll.ts'
import { asRemoved } from './records.ts'

export async function* backUpGroup<Group extends HostedGroup>(
  operation: Operation<Group>,
): AsyncGenerator<Uint8Array> {
  const { replicas, name, signal } = operation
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
  { firstCommands }: RestoreGroupOptions,
): Promise<Group> {
  const input = watchFailure(backup, operation.signal)
  await importBackup(operation, input.chunks, firstCommands).finally(input.close)
  return await afterEffect('it was restored', runningGroup(operation))
}

async function importBackup<Group extends HostedGroup>(
  { context, replicas, name, signal }: Operation<Group>,
  backup: AsyncIterable<Uint8Array>,
  firstCommands: RestoreGroupOptions['firstCommands'],
): Promise<void> {
  using _ = replicas.claim(name, 'restore')
  const others = await replicas.poll(name)
  await replicas.change(name, async (replica) => {
    signal.throwIfAborted()
    const poll = new Map(others).set(context.id, { ...replica.record, replica: null })
    checkUnused(poll, 'WRONG_STORAGE')
    checkAllReplied(poll, 'UNAVAILABLE')
    checkClaims(poll, context.id, null, 'UNAVAILABLE')
    const generation = nextGeneration(poll)
    const voters = [formatReplicaId(context.id, generation)]
    const id = drawIdentity(context.shared.environment, context.id, generation)
    const identity = { id, cluster: null, replicas: voters, voters, term: 0 }
    await replica.create({ generation, state: 'importing', identity }, others.values())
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
      await replica.discard(asRemoved(replica.record))
      throw error
    }
    await replica.save({ ...replica.record, state: 'live' })
  })
}
