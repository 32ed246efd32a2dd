/** `coracle backup run`. */
import { once } from 'node:events'
import { startBackup } from '@coracle/backup'
import { nullIf } from '@coracle/backup/internal'
import { Code } from '@coracle/etcd-client'
import { stopSignal } from '../../base/terminal/stop-signal.ts'
import {
  addConnectionFlags,
  type ConnectionFlags,
  openClient,
  readClientOptions,
} from '../../client/connection.ts'
import { printError } from '../../client/output.ts'
import {
  addArchiveFlags,
  type ArchiveFlags,
  type BackupCommand,
  toArchiveOptions,
} from './flags.ts'
import { period } from './period.ts'
import { type ProbeAddress, probeOption, serveProbes } from './probes.ts'
import { formatTime } from './time.ts'

/** The parsed `backup run` flags. Durations are in milliseconds. */
interface Flags extends ArchiveFlags, ConnectionFlags {
  readonly to: string
  readonly keep?: number
  readonly interval?: number
  readonly fullInterval?: number
  readonly listenHealth?: ProbeAddress
}

export const run: BackupCommand<Flags> = {
  description:
    'Runs a continuous backup agent. If several agents run, only one is active at a time.',
  addFlags: (command) =>
    addConnectionFlags(
      addArchiveFlags(command, 'to')
        .addOption(period('keep', 'retention period, or `forever` (default: 14d)'))
        .addOption(period('interval', 'interval between incremental backups (default: 5s)'))
        .addOption(
          period('full-interval', 'interval between full backups (default: 1d, or half of --keep)'),
        )
        .addOption(probeOption()),
    ),
  async run(flags) {
    await using etcd = openClient(await readClientOptions(flags, log))
    using _ = flags.listenHealth && (await serveProbes(flags.listenHealth, etcd))
    // Check that the user has the root role, because the agent would retry a permission error
    // indefinitely. Ignore connection errors, because the cluster may still be starting.
    await etcd.users.list().catch(nullIf(Code.UNAVAILABLE, Code.DEADLINE_EXCEEDED))
    const stop = stopSignal()
    await using backup = await startBackup(etcd, {
      ...toArchiveOptions(flags),
      to: flags.to,
      keepMs: flags.keep,
      intervalMs: flags.interval,
      fullIntervalMs: flags.fullInterval,
      log: ({ level, message }) => log(level, message),
    })
    if (stop.aborted) return 0
    return await Promise.race([backup.stopped.then(() => 1), once(stop, 'abort').then(() => 0)])
  },
}

function log(level: string, message: string): void {
  printError(`${formatTime(new Date())} ${level} ${message}`)
}
