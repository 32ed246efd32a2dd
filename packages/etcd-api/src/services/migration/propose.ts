import {
  encodeMigrationCommand,
  type MigrationReplay,
  type MigrationTransition,
} from '@coracle/kv-state-machine'
import type { ServiceContext } from '../context/context.ts'
import { outcome } from '../call/outcome.ts'
import * as errors from '../../protocol/errors.ts'

/** The call is authorized already, so the command carries no identity. */
const NO_CLIENT = { cancelled: false }

/**
 * Replicates a command without a size limit, and resolves with the resulting revision. Rejects with
 * an EtcdError.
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
