/**
 * Formats the help output. `--help` shows the most common flags, and `--help --all` shows every
 * flag.
 */
import type { Command } from 'commander'

const WIDTH = 120
/** Width of the flag column. A few long flags overflow it. */
const FLAG_WIDTH = 44

/** The flags shown in the short help, in display order. */
const ESSENTIAL = [
  'name',
  'data-dir',
  'listen-client-urls',
  'advertise-client-urls',
  'listen-peer-urls',
  'initial-advertise-peer-urls',
  'initial-cluster',
  'initial-cluster-state',
  'log-level',
  'config-file',
  'help',
  'all',
  'version',
]

const USAGE = `[flags]                start a member of the distributed key-value store
       coracle cluster [flags]        start a local three-member cluster for development
       coracle get|put|del|txn|watch  read and write keys using etcdctl syntax; also lease, lock, elect
       coracle status|member|endpoint manage a cluster; also move-leader, compaction, defrag, alarm
       coracle auth|user|role         manage authentication and access control
       coracle console|du             open the web console, or show storage usage by prefix
       coracle backup|snapshot        create and restore continuous backups or snapshot files
       coracle migrate [flags]        migrate data and clients from or to etcd
       coracle inspect DATA_DIR       show the last index, revision and number of keys of a stopped member
       coracle repair|prepare [flags] repair a corrupted store, or prepare a data directory for a new cluster`

const EXAMPLES = `Quick start (run put and get in another terminal):

  coracle
  coracle put greeting hello
  coracle get greeting

Flags are etcd-compatible. Each overrides its environment variable, such as ETCD_DATA_DIR for --data-dir.`

const RULES = `Flags are etcd-compatible and take one or two dashes. Each overrides its environment variable, such as ETCD_DATA_DIR
for --data-dir. With --config-file, flags and variables are ignored. Separate multiple URLs with commas.`

/** Formats the help text. The options must already be assigned to help groups. */
export function formatHelp(command: Command, { showsAll }: { readonly showsAll: boolean }): string {
  const essential = ESSENTIAL.flatMap((name) =>
    command.options.filter((each) => each.name() === name),
  )
  const shown = showsAll ? command.options : essential.map((option) => option.helpGroup('Flags:'))
  return command
    .usage(USAGE)
    .description(showsAll ? RULES : EXAMPLES)
    .configureHelp({
      helpWidth: WIDTH,
      padWidth: () => FLAG_WIDTH,
      visibleOptions: () => [...shown],
    })
    .helpInformation()
}
