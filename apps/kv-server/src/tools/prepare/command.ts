/**
 * `coracle prepare`. Accepts the server's flags and variables, so that an init container or a job
 * can share the member's configuration.
 */
import type { CommandContext } from '../../base/arguments/command.ts'
import { takeFlags } from '../../base/arguments/take-flags.ts'
import { UsageError } from '../../base/arguments/usage.ts'
import { explain } from '../../base/log/explain.ts'
import { createLog, type Log } from '../../base/log/log.ts'
import { OperatorError } from '../../base/operator-error.ts'
import { resolveConfig, resolveDataDir, type ServerConfig } from '../../member/config/config.ts'
import { claimDirectory, isInitialized, withIdentity } from '../../member/data-dir/identity.ts'
import { parseCommandLine } from '../../member/flags/parse.ts'
import { forceNewCluster } from '../../member/start/force-new-cluster.ts'
import { setFence } from './fence.ts'
import { restoreIfNew } from './initial-snapshot.ts'
import { checkSurvivor } from './survivor.ts'

const OK = 0
const FAILED = 1

const HELP = `Usage: coracle prepare --snapshot FILE [--bump-revision N] [member flags]
       coracle prepare --force-new-cluster [--bump-revision N] [member flags]
       coracle prepare --fence on|off [member flags]
       coracle prepare --survivor NAME [member flags]

Prepares the data directory of a stopped member, and exits. Pass the member's own flags or variables.

Flags:
  --snapshot <file>         start a new cluster from a snapshot. Safe to run before every start of every member:
                            only the first member in --initial-cluster restores it, and only after all others
                            report that no cluster exists. Fails if the member has data from another source.
                            Later backups of this cluster may overwrite the file. Requires --auto-join
  --bump-revision <number>  increase the revision, and mark earlier revisions as compacted. 0 keeps both.
                            Default: one billion, or 0 for a snapshot from etcd
  --force-new-cluster       remove all other members, after permanent quorum loss. Fails if the member has no data
  --fence <on|off>          prevent this member from starting, while another one is recovered or restored. Turn it
                            off only if no recovered or restored member exists, or there will be two clusters
  --survivor <name>         fail if this member has data but is not in the cluster of the named member, which was
                            recovered or restored. Waits until that member responds
`

/**
 * Runs `coracle prepare` and returns its exit code. Rejects with a {@link UsageError} for invalid
 * flags.
 */
export async function runPrepareCommand(
  args: readonly string[],
  { commands }: CommandContext,
): Promise<number> {
  const { taken, rest } = takeFlags(args, ['snapshot', 'bump-revision', 'fence', 'survivor'])
  const parsed = parseCommandLine(rest, process.env, { isTerminal: false, commands })
  if (parsed.type !== 'run') {
    process.stdout.write(HELP)
    return OK
  }
  const { settings } = parsed
  const { snapshot, fence, survivor, 'bump-revision': bump } = taken
  if ([snapshot, fence, survivor, settings['force-new-cluster']].filter(Boolean).length !== 1)
    throw new UsageError(
      'prepare needs one of --snapshot, --force-new-cluster, --fence and --survivor; see --help',
    )
  if (snapshot !== undefined && !settings['auto-join'])
    throw new UsageError('--snapshot needs --auto-join, or the other members could start empty')
  if (fence !== undefined && fence !== 'on' && fence !== 'off')
    throw new UsageError('--fence must be on or off')
  if (bump !== undefined && !/^\d{1,15}$/.test(bump))
    throw new UsageError('--bump-revision must be a whole number')
  const bumpRevision = bump === undefined ? undefined : Number(bump)
  const config = resolveConfig(settings, { isInitialized: isInitialized(resolveDataDir(settings)) })
  const log = createLog('info', process.stderr)
  // A container's first process ignores signals that it does not handle. Every step can be retried.
  process.once('SIGTERM', () => process.exit(FAILED))
  try {
    if (survivor !== undefined) await checkSurvivor(config, survivor, log)
    else if (fence !== undefined) await setFence(config, fence === 'on', log)
    else if (snapshot === undefined) await removeOtherMembers(config, log, bumpRevision)
    else await restoreIfNew(config, { snapshot, bumpRevision, log })
    return OK
  } catch (error) {
    log.fatal(`the data directory was not prepared: ${explain(error)}`)
    return FAILED
  }
}

async function removeOtherMembers(config: ServerConfig, log: Log, bump?: number): Promise<void> {
  const identity = isInitialized(config.dataDir) ? await claimDirectory(config, log) : null
  if (identity === null)
    throw new OperatorError(`no member has run in ${config.dataDir}; choose a member with data`)
  await forceNewCluster(withIdentity(config, identity), log, bump)
}
