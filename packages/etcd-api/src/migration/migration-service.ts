/** coracle.Migration: the phases of a migration into this cluster, and the changes of its source. */
import { type Init, toSafeInteger } from '@coracle/etcd-protocol'
import type * as wire from '@coracle/etcd-protocol/wire'
import { encodeCommand, MIGRATION_RECORDS, migrationOf } from '@coracle/kv-state-machine'
import type { Call } from '../call/call.ts'
import type { ServiceContext } from '../call/context.ts'
import { duplex, type Method, unary } from '../call/method.ts'
import { succeeded } from '../call/outcome.ts'
import * as errors from '../protocol/errors.ts'
import { proposeMigration } from './propose.ts'
import { replayStream } from './replay-stream.ts'

export function migrationService(context: ServiceContext): Record<string, Method> {
  return {
    Follow: unary((request: wire.FollowRequest) => follow(context, request)),
    State: unary((_request, call) => state(context, call)),
    Transition: unary((request: wire.TransitionRequest) => transition(context, request)),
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
): Promise<Init<wire.MigrationState>> {
  const { phase, source, source_urls: sourceUrls } = request
  const expected = {
    epoch: toSafeInteger(request.epoch),
    revision: toSafeInteger(request.revision),
  }
  const isPhase = phase === 'following' || phase === 'switched' || phase === 'finished'
  if (!isPhase || expected.epoch < 0 || expected.revision < 0) throw errors.invalidMigration
  const command = { type: 'transition', phase, source, sourceUrls, ...expected } as const
  const revision = await proposeMigration(context, command)
  const header = context.header(revision)
  return { header, phase, epoch: expected.epoch + 1, revision, source, source_urls: sourceUrls }
}

/** Uses only commands that members of earlier releases know. */
async function follow(
  context: ServiceContext,
  { following }: wire.FollowRequest,
): Promise<wire.FollowResponse> {
  const record = { id: MIGRATION_RECORDS.following, name: '', clientUrls: [] }
  const command = encodeCommand(
    following
      ? { type: 'publish-member', request: record }
      : { type: 'forget-members', request: { ids: Object.values(MIGRATION_RECORDS) } },
  )
  const { revision } = succeeded(await context.proposeOwn(command))
  return { header: context.header(revision) }
}
