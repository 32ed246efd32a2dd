/**
 * Formats `--help`, which fits the essential flags on one screen, and `--help --all`, which lists
 * every flag.
 */
import type { Command } from 'commander'

const WIDTH = 120
/** Width of the flag column. A few long flags overflow it. */
const FLAG_WIDTH = 44

/** The flags that are listed without `--all`, in this order. */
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

const USAGE = `[flags]                one member of a distributed key-value store
       coracle cluster [flags]        a local cluster of three members, for development
       coracle get|put|del|txn|watch  reads and writes keys, with the flags of etcdctl; also lease, lock, elect
       coracle status|member|endpoint looks after a cluster; also move-leader, compaction, defrag, alarm
       coracle auth|user|role         decides who may read and write
       coracle console|du             shows a cluster in the browser, or what fills its database
       coracle backup|snapshot        backs up continuously or into one file, and restores
       coracle migrate [flags]        moves data and clients from etcd, or back
       coracle repair [flags]         replaces a corrupted state by that of another member`

const EXAMPLES = `Quick start (put and get in another terminal):

  coracle
  coracle put greeting hello
  coracle get greeting

Flags are etcd's. Each has an environment variable: --data-dir is ETCD_DATA_DIR. The flag overrides it.`

const RULES = `Flags are etcd's, with one dash or two. Each has an environment variable: --data-dir is ETCD_DATA_DIR.
A flag overrides its variable; with --config-file, a YAML file replaces both. Separate several URLs by commas.`

/** Expects every option of `command` to be assigned to its help group already. */
export function formatHelp(command: Command, { isWhole }: { readonly isWhole: boolean }): string {
  const essential = ESSENTIAL.flatMap((name) =>
    command.options.filter((each) => each.name() === name),
  )
  const shown = isWhole ? command.options : essential.map((option) => option.helpGroup('Flags:'))
  return command
    .usage(USAGE)
    .description(isWhole ? RULES : EXAMPLES)
    .configureHelp({
      helpWidth: WIDTH,
      padWidth: () => FLAG_WIDTH,
      visibleOptions: () => [...shown],
    })
    .helpInformation()
}
