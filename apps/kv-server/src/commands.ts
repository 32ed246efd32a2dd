/** The command registry. Commands are loaded lazily to keep startup fast. */
import type { Run } from './base/arguments/command.ts'

interface Entry {
  readonly load: (name: string) => Promise<Run>
  /** Whether flags may precede the command, as in `etcdctl --endpoints=a get key`. */
  readonly mayFollowFlags?: true
}

const CLIENT: Entry = {
  load: async (name) => (await import('./client/commands.ts')).loadClientCommand(name),
  mayFollowFlags: true,
}

export const COMMANDS: ReadonlyMap<string, Entry> = new Map(
  Object.entries({
    backup: {
      load: async () => (await import('./tools/backup/command.ts')).runBackupCommand,
      mayFollowFlags: true,
    },
    cluster: { load: async () => (await import('./tools/cluster/command.ts')).runLocalCluster },
    inspect: { load: async () => (await import('./tools/snapshot/inspect.ts')).runInspectCommand },
    migrate: { load: async () => (await import('./tools/migrate/command.ts')).runMigrateCommand },
    prepare: { load: async () => (await import('./tools/prepare/command.ts')).runPrepareCommand },
    repair: { load: async () => (await import('./tools/repair/command.ts')).runRepairCommand },
    get: CLIENT,
    put: CLIENT,
    del: CLIENT,
    txn: CLIENT,
    watch: CLIENT,
    lease: CLIENT,
    lock: CLIENT,
    elect: CLIENT,
    member: CLIENT,
    endpoint: CLIENT,
    'move-leader': CLIENT,
    compaction: CLIENT,
    defrag: CLIENT,
    alarm: CLIENT,
    auth: CLIENT,
    user: CLIENT,
    role: CLIENT,
    status: CLIENT,
    du: CLIENT,
    console: CLIENT,
    snapshot: CLIENT,
  }),
)

/** All valid command names. `help` and `version` are aliases for `--help` and `--version`. */
export const COMMAND_WORDS: readonly string[] = [...COMMANDS.keys(), 'help', 'version']
