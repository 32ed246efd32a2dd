/** The `coracle backup put-back` command, which restores keys in place on a running cluster. */
import { openBackup, planPutBack, type PutBack } from '@coracle/backup'
import { UsageError } from '../../base/arguments/usage.ts'
import { readLine } from '../../base/terminal/read-line.ts'
import { stopSignal } from '../../base/terminal/stop-signal.ts'
import { goQuoted } from '../../base/text/escapes.ts'
import { formatCount } from '../../base/text/units.ts'
import {
  addConnectionFlags,
  type ConnectionFlags,
  openClient,
  readClientOptions,
} from '../../client/connection.ts'
import { toggle, integerOption } from '../../client/flags.ts'
import { printError, printIgnoringEpipe } from '../../client/output.ts'
import {
  addMomentFlags,
  type BackupCommand,
  type MomentFlags,
  reportMoment,
  toMomentOptions,
  toSourceOptions,
} from './flags.ts'
import { describeUndo, waitForAgent } from './undo.ts'

interface Flags extends MomentFlags, ConnectionFlags {
  readonly prefix: string
  readonly limit: number
  readonly allowStale?: boolean
  readonly yes?: boolean
}

const TYPES = ['create', 'change', 'delete'] as const
const SCHEDULE_EFFECTS = {
  rewound:
    'is rewound: its ticks since the restore point count as missed and may run again, even with at-most-once',
  reset:
    'is newer than the restore point, and restarts from now: its past ticks will not run again',
  kept: 'is outside the prefix: its ticks since the restore point will not run again, although their writes under the prefix are reverted',
}

export const putBack: BackupCommand<Flags> = {
  description: 'Restores a key prefix in place on a running cluster. Previews the changes first.',
  addFlags: (command) =>
    addConnectionFlags(
      addMomentFlags(command)
        .requiredOption('--prefix <prefix>', "key prefix to restore; '' for all keys")
        .addOption(integerOption('limit', 'maximum keys to preview per change type').default(20))
        .addOption(toggle('allow-stale', 'use an older state if the archive does not cover --at'))
        .addOption(toggle('yes', 'skip the confirmation prompt')),
    ),
  async run(flags, bar) {
    if ((flags.at ?? flags.revision) === undefined)
      throw new UsageError(
        'put-back needs --at or --revision: the latest state includes the unwanted changes',
      )
    const options = toMomentOptions(flags, bar)
    await using etcd = openClient(await readClientOptions(flags))
    // Contact the cluster before downloading the backup, so that connection errors are reported
    // early.
    const { revision } = await etcd.range({ prefix: flags.prefix }, { limit: 1, keysOnly: true })
    // Wait for the backup agent to catch up, because the archive may not contain the latest writes
    // yet.
    const isBackedUp = await waitForAgent(etcd, revision)
    await using state = await openBackup(options)
    const plan = await planPutBack(etcd, state, {
      prefix: flags.prefix,
      allowStale: flags.allowStale,
    })
    bar[Symbol.dispose]()
    reportMoment(state)
    await printIgnoringEpipe(formatPlan(plan, flags.limit))
    if (plan.changes.length === 0) return
    for (const database of plan.databases)
      printError(
        `the entire database ${database} is restored: writes made since this preview are also reverted, and requests block until it completes`,
      )
    if (!isBackedUp)
      printError(
        'warning: the current state is not known to be backed up, so this may be irreversible. Run `coracle snapshot save` first',
      )
    if (!(flags.yes ?? (await confirm())))
      return printError('nothing was changed; --yes makes these changes')
    printError(`if interrupted, rerun this command; the cluster was at revision ${plan.revision}`)
    const count = bar.begin('restoring', plan.changes.length)
    const { revisionBefore } = await plan.apply({ count, signal: stopSignal() })
    bar[Symbol.dispose]()
    printError('the keys were restored')
    printError(await describeUndo(etcd, toSourceOptions(flags, bar), revisionBefore))
  },
}

function* formatPlan(
  { changes, leased, schedules = [] }: PutBack,
  limit: number,
): Iterable<string> {
  const counts: string[] = []
  for (const type of TYPES) {
    const keys = changes.filter((change) => change.type === type)
    for (const { key } of keys.slice(0, limit)) yield `${type} ${goQuoted(key)}`
    if (keys.length > limit) yield `${type} ${formatCount(keys.length - limit)} more`
    counts.push(`${formatCount(keys.length)} to ${type}`)
  }
  if (leased > 0) counts.push(`${formatCount(leased)} skipped because they have leases`)
  yield `keys: ${counts.join(', ')}`
  for (const { name, effect } of schedules)
    yield `schedule ${goQuoted(Buffer.from(name))} ${SCHEDULE_EFFECTS[effect]}`
}

async function confirm(): Promise<boolean> {
  if (!process.stdin.isTTY) return false
  process.stderr.write('Make these changes? [y/N] ')
  return /^y(?:es)?$/i.test(String(await readLine()).trim())
}
