/**
 * The `coracle migrate` command. It has three modes: converting an etcd data directory, copying a
 * snapshot of a running cluster, and live replication followed by a cutover.
 */
import { Command } from 'commander'
import { UsageError } from '../../base/arguments/usage.ts'
import { explain } from '../../base/log/explain.ts'
import { TERMINATION_SIGNALS } from '../../base/terminal/hang-up.ts'
import { parseFlags, toggle } from '../../client/flags.ts'
import { addMemberFlags } from '../snapshot/member-flags.ts'
import { copyCluster } from './directory/copy.ts'
import { convertDirectory, type ConvertFlags } from './directory/convert.ts'
import { connectTarget } from './live/connect-target.ts'
import { finish, release } from './live/completion.ts'
import { runStep, type Step } from './live/steps.ts'
import { type Access, type AccessFlags, loadAccess } from './operator/access.ts'
import { MigrationError } from './operator/error.ts'
import { say } from './operator/say.ts'

const OK = 0
const FAILED = 1
const INTERRUPTED = 130

const STEPS = ['follow', 'compare', 'switch', 'abort', 'finish'] as const

type Flags = ConvertFlags & AccessFlags & { readonly [Name in (typeof STEPS)[number]]?: boolean }

/**
 * Runs `coracle migrate` and returns its exit code. Rejects with a {@link UsageError} for invalid
 * flags.
 */
export async function runMigrateCommand(args: readonly string[]): Promise<number> {
  const command = commandLine()
  if (!parseFlags(command, args)) return OK
  const interruption = new AbortController()
  // Installs signal handlers for a graceful exit, so that an interrupt does not leave a cluster
  // read-only.
  const interruptible = (): AbortSignal => {
    for (const name of TERMINATION_SIGNALS)
      process.on(name, () => interruption.abort(new Error('the command was interrupted')))
    return interruption.signal
  }
  try {
    await run(command.opts<Flags>(), interruptible)
    return OK
  } catch (error) {
    if (error instanceof UsageError) throw error
    const { aborted } = interruption.signal
    const isExpected = aborted && !(error instanceof MigrationError)
    say(`coracle: ${isExpected ? 'interrupted; rerun the command to continue' : explain(error)}`)
    return aborted ? INTERRUPTED : FAILED
  }
}

async function run(flags: Flags, interruptible: () => AbortSignal): Promise<void> {
  const step = chooseStep(flags)
  if (flags.from === undefined && flags.to === undefined) return convertDirectory(flags)
  const { from, to } = await loadAccess(flags)
  if (to === null) return copyCluster(from as Access, flags)
  await using target = await connectTarget(to).catch((cause: unknown) => {
    throw new MigrationError(`the new cluster: ${explain(cause)}`, { cause })
  })
  if (step === 'finish') await finish(target, from)
  else if (from === null) await release(target, to)
  else await runStep(step, { from, target, signal: interruptible() })
}

/** Throws a {@link UsageError} unless the flags select exactly one operation. */
function chooseStep(flags: Flags): Step | 'finish' {
  const [step = 'ask', other] = STEPS.filter((name) => flags[name] === true)
  const { from, to, dataDir } = flags
  if (other !== undefined) throw new UsageError(`--${step} and --${other} are mutually exclusive`)
  if (to === undefined && (step === 'finish' || step === 'abort' || step === 'compare'))
    throw new UsageError(`--${step} needs --from and --to, the endpoints of both clusters`)
  if (from === undefined && to !== undefined && step !== 'switch' && step !== 'finish')
    throw new UsageError(
      '--to needs --from, the endpoints of the old cluster, or --switch, to accept writes without it',
    )
  if (from === undefined && to === undefined && dataDir === '')
    throw new UsageError(
      'migrate needs --data-dir, the directory of a stopped etcd, or --from, the endpoints of a running one; see --help',
    )
  return step
}

function commandLine(): Command {
  return addMemberFlags(new Command('coracle migrate'))
    .description(
      `Migrates data from etcd to Coracle, or back.

  coracle migrate --data-dir DIR             converts the data directory of a stopped etcd
  coracle migrate --from URLS --data-dir DIR creates a member from a snapshot of a running cluster
  coracle migrate --from URLS --to URLS      replicates a running cluster until cutover

The last form prompts before switching over; with --follow it only replicates. It is safe to interrupt and rerun.`,
    )
    .usage('[flags]')
    .option('--from <urls>', 'source cluster endpoints')
    .option('--to <urls>', 'target cluster endpoints')
    .option('--cacert <file>', 'CA bundle for the source cluster')
    .option('--cert <file>', 'client certificate for the source cluster')
    .option('--key <file>', 'client private key for the source cluster')
    .option(
      '--user <name[:password]>',
      'user with the root role on both clusters (env: ETCDCTL_USER, ETCDCTL_PASSWORD); prompts for a missing password',
    )
    .option('--dest-cacert <file>', 'CA bundle for the target cluster')
    .option('--dest-cert <file>', 'client certificate for the target cluster')
    .option('--dest-key <file>', 'client private key for the target cluster')
    .addOption(toggle('switch', 'switch over as soon as the target has caught up').default(false))
    .addOption(toggle('compare', 'compare keys, users and roles without making changes'))
    .addOption(toggle('abort', 'roll back a cutover, unless clients have written to the target'))
    .addOption(
      toggle('finish', 'confirm that the source is stopped, and resume expiry of copied leases'),
    )
    .option('--wal-dir <path>', 'WAL directory of the stopped etcd, if it ran with --wal-dir')
    .addOption(
      toggle(
        'force-new-cluster',
        'create a new cluster from one member of a multi-member cluster',
      ).default(false),
    )
    .addOption(
      toggle('skip-log-check', 'accept a database that may be missing recent writes').default(
        false,
      ),
    )
}
