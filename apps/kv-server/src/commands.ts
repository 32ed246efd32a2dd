/** The commands. Each is loaded on demand, so that none slows the start of another. */
import type { Run } from './base/arguments/command.ts'

interface Entry {
  readonly load: () => Promise<Run>
  /** As in `etcdctl --endpoints=a get key`. */
  readonly mayFollowFlags?: true
}

export const COMMANDS: ReadonlyMap<string, Entry> = new Map(
  Object.entries({
    cluster: { load: async () => (await import('./tools/cluster/command.ts')).runLocalCluster },
    migrate: { load: async () => (await import('./tools/migrate/command.ts')).runMigrateCommand },
    repair: { load: async () => (await import('./tools/repair/command.ts')).runRepairCommand },
    get: ofClient('get'),
    put: ofClient('put'),
    del: ofClient('del'),
    watch: ofClient('watch'),
    lock: ofClient('lock'),
    member: ofClient('member'),
    status: ofClient('status'),
    du: ofClient('du'),
    console: ofClient('console'),
    snapshot: ofClient('snapshot'),
  }),
)

/** Every word that is accepted as the first argument. `help` and `version` stand for their flags. */
export const COMMAND_WORDS: readonly string[] = [...COMMANDS.keys(), 'help', 'version']

function ofClient(name: string): Entry {
  return {
    mayFollowFlags: true,
    async load() {
      const { runClientCommand } = await import('./client/run.ts')
      return (args) => runClientCommand(name, args)
    },
  }
}
