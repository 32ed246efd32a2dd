import {
  encodeMigrationCommand,
  type MigrationReplay,
  type MigrationTransition,
} from '@coracle/kv-state-machine/internal'
import type { ServiceContext } from '../context/context.ts'
import { outcome } from '../call/outcome.ts'
import * as errors from '../../protocol/errors.ts'

/**
 * A placeholder call with no user. The request has already been authorized, so the command needs no
 * identity.
 */
const NO_CLIENT = { cancelled: false }

/**
 * Proposes a migration command, splitting it across several log entries if it is too large for one.
 * Resolves with the new revision, or rejects with an EtcdError.
 */
export async function proposeMigration(
  context: ServiceContext,
  command: MigrationTransition | MigrationReplay,
): Promise<number> {
  let revision = 0
  for (const entry of encodeMigrationCommand(command, context.options.limits.maxRequestBytes)) {
    const result = outcome(await context.propose(entry, NO_CLIENT), 'txn')
    if (!result.succeeded) throw errors.migrationConflict
    revision = result.revision
  }
  return revision
}
