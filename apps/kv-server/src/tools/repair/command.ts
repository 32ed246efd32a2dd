/**
 * `coracle repair`. Accepts the server flags to locate the member's data directory and
 * certificates.
 */
import { stat } from 'node:fs/promises'
import type { CommandContext } from '../../base/arguments/command.ts'
import { takeFlags } from '../../base/arguments/take-flags.ts'
import { UsageError } from '../../base/arguments/usage.ts'
import { explain } from '../../base/log/explain.ts'
import { createLog } from '../../base/log/log.ts'
import { progressBar } from '../../base/terminal/status-line.ts'
import { resolveDataDir, resolveConfig } from '../../member/config/config.ts'
import { isInitialized, storageLocation } from '../../member/data-dir/identity.ts'
import { parseCommandLine } from '../../member/flags/parse.ts'
import { type Credentials, splitCredentials } from '../../member/peers/protocol.ts'
import { openSecurity } from '../../member/tls/security.ts'
import { repairState } from './repair-state.ts'

const OK = 0
const FAILED = 1

const HELP = `Usage: coracle repair --from PEER_URL --data-dir DIR [member flags]

Replaces a stopped member's corrupt or missing state with a copy from a running member. The member's identity
and log are preserved. Requires enough free disk space for the copy.

Flags:
  --from <url>              a peer URL of another member, as in \`etcdctl member list\`
  --data-dir <dir>          the data directory to repair
  --user <name[:password]>  a user with the root role, if authentication is enabled and members have no
                            certificates (default: $ETCDCTL_USER)
  --password <password>     the user's password (default: $ETCDCTL_PASSWORD)

If peer TLS is enabled, also pass the member's --peer-... flags or --config-file.
`

/**
 * Runs `coracle repair` and returns its exit code. Rejects with a {@link UsageError} for invalid
 * flags.
 */
export async function runRepairCommand(
  args: readonly string[],
  { commands }: CommandContext,
): Promise<number> {
  const { taken, rest } = takeFlags(args, ['from', 'user', 'password'])
  const { from, user = process.env['ETCDCTL_USER'] } = taken
  const { password = process.env['ETCDCTL_PASSWORD'] } = taken
  const parsed = parseCommandLine(rest, process.env, { isTerminal: false, commands })
  if (parsed.type !== 'run') {
    process.stdout.write(HELP)
    return OK
  }
  if (from === undefined)
    throw new UsageError('repair needs --from, a peer URL of another member; see --help')
  const credentials = parseCredentials({ user, password })
  const dataDir = resolveDataDir(parsed.settings)
  await checkDirectory(dataDir)
  const { peerTls } = resolveConfig(parsed.settings, { isInitialized: true })
  try {
    using security = await openSecurity(
      { clientTls: null, peerTls },
      createLog('error', process.stderr),
    )
    using progress = progressBar(process.stderr)
    await repairState({ dataDir, from, credentials, tls: security.peerRequestTls(), progress })
  } catch (error) {
    process.stderr.write(`coracle: the state was not repaired: ${explain(error)}\n`)
    return FAILED
  }
  process.stdout.write(`Copied the state of ${from} to ${dataDir}. Start the member as before.\n`)
  return OK
}

/**
 * Parses the credential flags. As in etcdctl, `name:password` is split only if no separate password
 * is given.
 */
function parseCredentials({
  user = '',
  password,
}: Record<keyof Credentials, string | undefined>): Credentials | undefined {
  if (user === '') return undefined
  return password === undefined ? (splitCredentials(user) ?? undefined) : { user, password }
}

async function checkDirectory(dataDir: string): Promise<void> {
  if (!isInitialized(dataDir))
    throw new UsageError(`${dataDir} is not the data directory of a member: see --data-dir`)
  // Require that the repair runs as the OS user who owns the data. Otherwise the server could not
  // read the new files.
  const log = await stat(storageLocation({ dataDir })).catch(() => null)
  if (log !== null && log.uid !== (process.getuid?.() ?? log.uid))
    throw new UsageError(`run repair as the user of the member, with the ID ${log.uid}`)
}
