/**
 * `coracle migrate`: takes over the data directory of a stopped etcd, or the data of a running cluster, or
 * follows a running cluster until clients move.
 */
import { Command, type CommanderError } from 'commander'
import { refusalOf, UsageError } from '../command-line/usage.ts'
import { codeOf, reasonOf } from '../discovery/endpoints.ts'
import { explain } from '../log/explain.ts'
import { addMemberFlags } from '../snapshots/member-flags.ts'
import { type AccessFlags, accessOf } from './access.ts'
import { copyCluster } from './directory/copy.ts'
import { moveClients, release } from './move.ts'
import { takeOverDirectory, type TakeOverFlags } from './directory/take-over.ts'

const OK = 0
const FAILED = 1

interface Flags extends TakeOverFlags, AccessFlags {
  readonly switch: boolean
}

/** Resolves with the exit code. Rejects with a {@link UsageError} for invalid flags. */
export async function runMigrateCommand(args: readonly string[]): Promise<number> {
  const command = commandLine()
  try {
    command.parse(args, { from: 'user' })
  } catch (error) {
    if ((error as Partial<CommanderError>).exitCode === OK) return OK
    throw refusalOf(error, { flags: command.options.map((option) => option.name()) })
  }
  try {
    await run(command.opts<Flags>())
    return OK
  } catch (error) {
    if (error instanceof UsageError) throw error
    const isOfServer = typeof codeOf(error) === 'number'
    process.stderr.write(`coracle: ${isOfServer ? reasonOf(error) : explain(error)}\n`)
    return FAILED
  }
}

async function run(flags: Flags): Promise<void> {
  if (flags.from === undefined && flags.to !== undefined) {
    if (flags.switch) return release(await accessOf(flags, 'to'))
    throw new UsageError(
      '--to needs --from, the endpoints of the old cluster, or --switch, to accept writes without it',
    )
  }
  if (flags.from === undefined) {
    if (flags.dataDir === '')
      throw new UsageError(
        'migrate needs --data-dir, the directory of a stopped etcd, or --from, the endpoints of a running one; see --help',
      )
    return takeOverDirectory(flags)
  }
  const from = await accessOf(flags, 'from')
  if (flags.to === undefined) return copyCluster(from, flags)
  const to = await accessOf(flags, 'to')
  return moveClients({ from, to }, { isImmediate: flags.switch })
}

function commandLine(): Command {
  return addMemberFlags(new Command('coracle migrate'))
    .description(
      `Moves the data of etcd to this server, or back.

  coracle migrate --data-dir DIR             takes over the directory of a stopped etcd
  coracle migrate --from URLS --data-dir DIR creates a member with the data of a running cluster
  coracle migrate --from URLS --to URLS      follows a running cluster until clients move`,
    )
    .usage('[flags]')
    .option('--from <urls>', 'endpoints of the old cluster')
    .option('--to <urls>', 'endpoints of the new cluster')
    .option('--cacert <file>', 'CA certificates of the old cluster')
    .option('--cert <file>', 'client certificate for the old cluster')
    .option('--key <file>', 'key of the client certificate')
    .option('--user <name:password>', 'user with the role root, at both clusters')
    .option('--dest-cacert <file>', 'CA certificates of the new cluster')
    .option('--dest-cert <file>', 'client certificate for the new cluster')
    .option('--dest-key <file>', 'key of the client certificate')
    .option('--switch', 'move clients as soon as the new cluster has caught up', false)
    .option('--wal-dir <path>', 'the log of a stopped etcd, if it ran with this flag')
    .option('--force-new-cluster', 'take the directory of one member of several', false)
    .option('--skip-log-check', 'take a database that may lack the last writes', false)
    .showSuggestionAfterError(false)
    .configureOutput({ writeErr: () => {} })
    .exitOverride()
}
