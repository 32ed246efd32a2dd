/** coracle.Migration: manages migration phases and replays changes from the source cluster. */
import { type Init, toSafeInteger } from '@coracle/etcd-protocol'
import type * as wire from '@coracle/etcd-protocol/wire'
import { encodeCommand } from '@coracle/kv-state-machine'
import { encodeFollowCommand, isLeaseHeld, migrationOf } from '@coracle/kv-state-machine/internal'
import type { Call } from '../call/call.ts'
import type { ServiceContext } from '../context/context.ts'
import { duplex, type Method, unary } from '../context/method.ts'
import { succeeded } from '../call/outcome.ts'
import * as errors from '../../protocol/errors.ts'
import { proposeMigration } from './propose.ts'
import { replayStream } from './replay-stream.ts'

export function migrationService(context: ServiceContext): Record<string, Method> {
  return {
    Follow: unary((request: wire.FollowRequest) => follow(context, request)),
    State: unary((_request, call) => state(context, call)),
    Transition: unary((request: wire.TransitionRequest, call) =>
      transition(context, request, call),
    ),
    Replay: duplex(replayStream(context)),
  }
}

async function state(context: ServiceContext, call: Call): Promise<Init<wire.MigrationState>> {
  const { stateMachine } = context.options
  await context.readBarrier(call)
  const { phase, epoch, revision, source, sourceUrls } = migrationOf(stateMachine)
  const header = context.header(stateMachine.revision)
  return { header, phase, epoch, revision, source, source_urls: sourceUrls }
}

async function transition(
  context: ServiceContext,
  request: wire.TransitionRequest,
  call: Call,
): Promise<Init<wire.MigrationState>> {
  const { phase, source, source_urls: sourceUrls } = request
  const expected = {
    epoch: toSafeInteger(request.epoch),
    revision: toSafeInteger(request.revision),
  }
  const isPhase = phase === 'following' || phase === 'switched' || phase === 'finished'
  if (!isPhase || expected.epoch < 0 || expected.revision < 0) throw errors.invalidMigration
  if (phase === 'finished') await renewCopies(context, expected.epoch, call)
  const command = { type: 'transition', phase, source, sourceUrls, ...expected } as const
  const revision = await proposeMigration(context, command)
  const header = context.header(revision)
  return { header, phase, epoch: expected.epoch + 1, revision, source, source_urls: sourceUrls }
}

const RENEWALS_PER_ENTRY = 1_000
/** Upper bound on the encoded size of one renewal. */
const RENEWAL_BYTES = 16

/**
 * Renews the migrated leases in batches before the migration finishes. Otherwise, the final step
 * would renew them all at once and block client writes.
 */
async function renewCopies(context: ServiceContext, epoch: number, call: Call): Promise<void> {
  const { stateMachine, limits } = context.options
  await context.readBarrier(call)
  const migration = migrationOf(stateMachine)
  if (migration.phase !== 'switched') return
  const held = stateMachine.currentLeases.values().filter((lease) => isLeaseHeld(migration, lease))
  const count = Math.min(RENEWALS_PER_ENTRY, Math.ceil(limits.maxRequestBytes / RENEWAL_BYTES))
  for (let at = 0; at < held.length && migrationOf(stateMachine).epoch === epoch; at += count) {
    const ids = held.slice(at, at + count).map(({ id }) => id)
    succeeded(await context.proposeOwn(encodeCommand({ type: 'lease-renew', request: { ids } })))
  }
}

/** Marks or unmarks this cluster as the target of a migration. */
async function follow(
  context: ServiceContext,
  { following }: wire.FollowRequest,
): Promise<wire.FollowResponse> {
  const { revision } = succeeded(await context.proposeOwn(encodeFollowCommand(following)))
  return { header: context.header(revision) }
}
