/** Backup and restore. */
import { RaftError } from '../../errors.ts'
import { formatReplicaId } from '../../shared-transport/replica-id.ts'
import { importBackup } from '../../node/backup/restore.ts'
import type { HostedGroup, RestoreGroupOptions } from '../contract.ts'
import { checkUnused } from './create.ts'
import { drawIdentity } from '../rules/identity.ts'
import { nextGeneration } from '../rules/name-reuse.ts'
import { afterEffect } from '../rules/effects.ts'
import { type Operation, runningGroup } from './operation.ts'
import { checkAllReplied, checkClaims } from '../rules/poll.ts'
import { asRemoved } from '../rules/records.ts'

export async function* backUpGroup<Group extends HostedGroup>(
  operation: Operation<Group>,
): AsyncGenerator<Uint8Array> {
  const { replicas, name, signal } = operation
  await runningGroup(operation)
  const member = replicas.get(name)?.member
  if (!member) throw new RaftError('STOPPED', 'the replica has stopped')
  yield* member.backup({ signal })
}

export async function restoreGroup<Group extends HostedGroup>(
  operation: Operation<Group>,
  backup: AsyncIterable<Uint8Array>,
  { firstCommands }: RestoreGroupOptions,
): Promise<Group> {
  await importReplica(operation, backup, firstCommands)
  return await afterEffect('it was restored', runningGroup(operation))
}

async function importReplica<Group extends HostedGroup>(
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
      await importBackup(storage, backup, {
        peer: { ...context.self(), id: replica.id },
        environment: context.shared.environment,
        firstCommands,
        signal,
      })
    } catch (error) {
      await replica.discard(asRemoved(replica.record))
      throw error
    }
    await replica.save({ ...replica.record, state: 'live' })
  })
}
