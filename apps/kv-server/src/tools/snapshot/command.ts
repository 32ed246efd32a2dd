/** `snapshot status` and `snapshot restore`, with etcdutl-compatible flags and output. */
import { Command, InvalidArgumentError, Option } from 'commander'
import { splitCommand } from '../../base/arguments/split-command.ts'
import { UsageError } from '../../base/arguments/usage.ts'
import { explain } from '../../base/log/explain.ts'
import { OperatorError } from '../../base/operator-error.ts'
import { formatTable } from '../../base/text/table.ts'
import { formatDecimalBytes } from '../../base/text/units.ts'
import { parseFlags, toggle } from '../../client/flags.ts'
import {
  addMemberFlags,
  addRootPasswordFlag,
  type MemberFlags,
  resolveNewMember,
  resolveRootPassword,
  type RootPasswordFlags,
} from './member-flags.ts'
import { withSnapshot } from './open.ts'
import { restoreSnapshot } from './restore.ts'

const OK = 0
const FAILED = 1

const COMMANDS = ['restore', 'status']
/** Common etcdctl and etcdutl flags that are accepted and ignored. */
const UNUSED = [
  'endpoints',
  'cacert',
  'cert',
  'key',
  'user',
  'password',
  'dial-timeout',
  'command-timeout',
  'timeout',
  'wal-dir',
  'initial-memory-map-size',
]

interface StatusFlags {
  readonly writeOut: 'simple' | 'table' | 'json' | 'fields'
  readonly skipHashCheck: boolean
}

const ABOUT_FILE =
  '\n<file> is a snapshot or embedded server backup (optionally in gzip or zip format),\nor the data directory of a stopped member.'

interface RestoreFlags extends MemberFlags, RootPasswordFlags {
  readonly bumpRevision?: number
  readonly markCompacted: boolean
  readonly skipHashCheck: boolean
}

/**
 * Returns the arguments of the `snapshot` command, or null if the command line runs a different
 * command. Flags may precede the command, as in `etcdutl --data-dir DIR snapshot restore FILE`.
 */
export function snapshotArguments(args: readonly string[]): readonly string[] | null {
  const at = args.findIndex(
    (word, i) => word === 'snapshot' && (i === 0 || COMMANDS.includes(args[i + 1] ?? '')),
  )
  if (at < 0) return null
  return [...args.slice(at + 1, at + 2), ...args.slice(0, at), ...args.slice(at + 2)]
}

/**
 * Runs `coracle snapshot` and returns its exit code. Rejects with a {@link UsageError} for invalid
 * flags.
 */
export async function runSnapshotCommand(args: readonly string[]): Promise<number> {
  let work: (() => Promise<void>) | null = null
  const command = commandLine((chosen) => {
    work = chosen
  })
  const { word, rest } = splitCommand(args)
  if (!parseFlags(command, word === '' ? args : [word, ...rest], [...COMMANDS, 'save'])) return OK
  try {
    await (work as (() => Promise<void>) | null)?.()
    return OK
  } catch (error) {
    if (error instanceof UsageError) throw error
    process.stderr.write(`coracle: ${explain(error)}\n`)
    return FAILED
  } finally {
    // Flush stderr before exiting. A long list of unrecoverable keys could otherwise be truncated.
    await new Promise((flushed) => process.stderr.write('', flushed))
  }
}

function commandLine(choose: (work: () => Promise<void>) => void): Command {
  const snapshot = new Command('coracle snapshot')
  snapshot.addHelpText(
    'after',
    '\n`coracle snapshot save <file>` saves a backup of a running cluster.',
  )
  snapshot
    .command('status <file>')
    .description('verify a snapshot, and print its hash, revision, number of keys and size')
    .addOption(toggle('skip-hash-check', 'accept a file without a valid hash').default(false))
    .addOption(
      new Option('-w, --write-out <format>', 'output format')
        .choices(['simple', 'table', 'json', 'fields'])
        .default('simple'),
    )
    .action((file: string, flags: StatusFlags) => choose(() => printStatus(file, flags)))
  addRootPasswordFlag(addMemberFlags(snapshot.command('restore <file>')))
    .description('restore a snapshot to a data directory for a new cluster')
    .option(
      '--bump-revision <number>',
      "increase the revision by at least this number, or keep it with 0 (default: 0 only for etcd's files)",
      parseInteger,
    )
    .addOption(
      toggle(
        'mark-compacted',
        'mark all revisions before the bumped revision as compacted',
      ).default(false),
    )
    .addOption(
      toggle(
        'skip-hash-check',
        'accept a file without a valid hash, such as the database of a stopped etcd, or a corrupted data directory',
      ).default(false),
    )
    .addOption(new Option('-w, --write-out <format>').hideHelp())
    .action((file: string, flags: RestoreFlags) => {
      if ((flags.bumpRevision ?? 0) > 0 !== flags.markCompacted)
        throw new UsageError(
          '--mark-compacted required if --bump-revision > 0, and not allowed otherwise',
        )
      choose(() => restore(file, flags))
    })
  for (const command of snapshot.commands)
    for (const name of UNUSED) command.addOption(new Option(`--${name} <value>`).hideHelp())
  return snapshot.addHelpText('afterAll', ABOUT_FILE)
}

function parseInteger(text: string): number {
  if (/^\d{1,15}$/.test(text)) return Number(text)
  throw new InvalidArgumentError('It must be a whole number.')
}

async function restore(file: string, flags: RestoreFlags): Promise<void> {
  const { bumpRevision, skipHashCheck } = flags
  const { text, ...member } = resolveNewMember(flags)
  const revision = await restoreSnapshot(file, {
    ...member,
    bumpRevision,
    skipHashCheck,
    rootPassword: resolveRootPassword(flags),
    onCorruption: warn,
  })
  process.stderr.write(
    `restored snapshot: data-dir ${member.dataDir}, ${text}, revision ${revision}\n`,
  )
}

/** Prints hash, revision, key count and size, in the same order as etcdutl. */
async function printStatus(path: string, { writeOut, skipHashCheck }: StatusFlags): Promise<void> {
  const { status, damage, lacksDigest } = await withSnapshot(path, async (file) => {
    // Parse the file before verifying its digest. A parse error says where the file is corrupted,
    // whereas a digest mismatch does not.
    const read = { ...file, status: await file.status() }
    if (!skipHashCheck && !file.lacksDigest) await file.checkDigest()
    return read
  })
  const { hash, revision, totalKey, totalSize, version } = status
  const cells = [hash.toString(16), revision, totalKey, formatDecimalBytes(totalSize)].map(String)
  const text = {
    json: () => JSON.stringify({ hash, revision, totalKey, totalSize, version }),
    table: () => formatTable(['HASH', 'REVISION', 'TOTAL KEYS', 'TOTAL SIZE'], [cells]).join('\n'),
    fields: () =>
      Object.entries({
        Hash: hash,
        Revision: revision,
        Keys: totalKey,
        Size: totalSize,
        Version: version,
      })
        .map(([name, value]) => `"${name}" : ${value}`)
        .join('\n'),
    simple: () => cells.join(', '),
  }[writeOut]()
  process.stdout.write(`${text}\n`)
  if (lacksDigest) warn(`${path} has no hash, so its values cannot be verified`)
  for (const each of damage) warn(each)
  if (damage.length > 0)
    throw new OperatorError(
      `${path} is corrupted; \`coracle snapshot restore --skip-hash-check\` restores the intact data`,
    )
}

function warn(text: string): void {
  process.stderr.write(`warning: ${text}\n`)
}
