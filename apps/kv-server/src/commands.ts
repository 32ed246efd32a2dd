/** The commands. Each is loaded on demand, so that none slows the start of another. */
import type { Run } from './base/arguments/command.ts'
import type { ClientCommand, CommandGroup } from './client/client-command.ts'

interface Entry {
  readonly load: (name: string) => Promise<Run>
  /** As in `etcdctl --endpoints=a get key`. */
  readonly mayFollowFlags?: true
}

export const COMMANDS: ReadonlyMap<string, Entry> = new Map(
  Object.entries({
    cluster: { load: async () => (await import('./tools/cluster/command.ts')).runLocalCluster },
    migrate: { load: async () => (await import('./tools/migrate/command.ts')).runMigrateCommand },
    repair: { load: async () => (await import('./tools/repair/command.ts')).runRepairCommand },
    get: client(async () => (await import('./client/get.ts')).get),
    put: client(async () => (await import('./client/put.ts')).put),
    del: client(async () => (await import('./client/del.ts')).del),
    txn: client(async () => (await import('./client/txn.ts')).txn),
    watch: client(async () => (await import('./client/watch.ts')).watch),
    lease: client(async () => (await import('./client/lease.ts')).lease),
    lock: client(async () => (await import('./client/lock.ts')).lock),
    elect: client(async () => (await import('./client/elect.ts')).elect),
    member: client(async () => (await import('./client/member.ts')).member),
    endpoint: client(async () => (await import('./client/endpoint.ts')).endpoint),
    'move-leader': client(async () => (await import('./client/move-leader.ts')).moveLeader),
    compaction: client(async () => (await import('./client/compaction.ts')).compaction),
    defrag: client(async () => (await import('./client/defrag.ts')).defrag),
    alarm: client(async () => (await import('./client/alarm.ts')).alarm),
    auth: client(async () => (await import('./client/auth.ts')).auth),
    user: client(async () => (await import('./client/user.ts')).user),
    role: client(async () => (await import('./client/role.ts')).role),
    status: client(async () => (await import('./client/status.ts')).status),
    du: client(async () => (await import('./client/du.ts')).du),
    console: client(async () => (await import('./client/console.ts')).consoleCommand),
    snapshot: client(async () => (await import('./client/snapshot-save.ts')).snapshot),
  }),
)

/** Every word that is accepted as the first argument. `help` and `version` stand for their flags. */
export const COMMAND_WORDS: readonly string[] = [...COMMANDS.keys(), 'help', 'version']

function client(loadCommand: () => Promise<ClientCommand | CommandGroup>): Entry {
  return {
    mayFollowFlags: true,
    async load(name) {
      const [{ runClientCommand }, command] = await Promise.all([
        import('./client/run.ts'),
        loadCommand(),
      ])
      return (args) => runClientCommand(name, command, args)
    },
  }
}
