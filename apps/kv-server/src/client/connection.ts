/** etcdctl-compatible connection flags and environment variables. */
import {
  type ClientEvent,
  type ClientTls,
  etcdClient,
  type EtcdClient,
  type EtcdClientOptions,
  type User,
} from '@coracle/etcd-client'
import { Command, InvalidArgumentError, Option } from 'commander'
import { promptLogin, selectLogin } from '../base/terminal/login.ts'
import { didYouMean } from '../base/arguments/suggestions.ts'
import { UsageError } from '../base/arguments/usage.ts'
import { blameFlags, readAuthorities, readPair } from '../base/certificates/files.ts'
import { reloadingTls, type ReloadLog } from '../base/certificates/reloading.ts'
import { explain } from '../base/log/explain.ts'
import { readPasswordFile } from '../base/text/text-file.ts'
import { duration, toggle, toVariableName, withVariable } from './flags.ts'
import { warn } from './output.ts'

/** The parsed connection flags. Durations are in milliseconds. */
export interface ConnectionFlags {
  readonly endpoints: readonly string[]
  readonly cacert?: string
  readonly cert?: string
  readonly key?: string
  readonly insecureTransport?: boolean
  readonly insecureSkipTlsVerify?: boolean
  readonly user?: string
  readonly password?: string
  readonly passwordFile?: string
  readonly authJwtToken?: string
  readonly dialTimeout: number
  readonly commandTimeout: number
  readonly keepaliveTime: number
  readonly keepaliveTimeout: number
  readonly debug?: boolean
}

const LOCAL: readonly string[] = ['127.0.0.1:2379']
/**
 * The minimum keepalive interval, the same as in etcd's client. Servers reject more frequent pings.
 */
const MIN_KEEPALIVE_MS = 10_000

export function addConnectionFlags(command: Command): Command {
  const options = [
    new Option('--endpoints <a,b,c>', 'member endpoints, tried in order')
      .default(LOCAL, LOCAL.join())
      .argParser(addEndpoints),
    new Option('--cacert <file>', 'CA bundle for verifying server certificates'),
    new Option('--cert <file>', 'client certificate'),
    new Option('--key <file>', 'client private key'),
    toggle('insecure-transport', 'set to false to use TLS for endpoints without a scheme'),
    toggle('insecure-skip-tls-verify', 'skip server certificate verification'),
    new Option('--user <name[:password]>', 'user name; prompts for the password if omitted'),
    new Option('--password <password>', 'password of --user'),
    new Option(
      '--password-file <file>',
      'file with the password of --user; overrides other passwords',
    ),
    new Option('--auth-jwt-token <token>', 'authenticate with a token instead of --user'),
    duration('dial-timeout', 'connection timeout per endpoint', '2s'),
    duration('command-timeout', 'request timeout, including retries', '5s'),
    duration('keepalive-time', 'idle time before a keepalive ping, at least 10s', '10s'),
    duration('keepalive-timeout', 'keepalive ping timeout', '6s'),
    toggle('debug', 'print every failed attempt'),
  ]
  for (const option of options)
    command.addOption(
      withVariable(option).helpGroup(
        'Connection (also read from the environment, such as ETCDCTL_ENDPOINTS):',
      ),
    )
  return command
}

/**
 * Loads the TLS files and prompts for a password if needed. Rejects with a UsageError or a
 * CertificateError.
 */
export async function readClientOptions(
  flags: ConnectionFlags,
  log?: ReloadLog,
): Promise<EtcdClientOptions> {
  warnOfUnknownVariables()
  const options = {
    endpoints: flags.endpoints,
    tls: await reloadingTls([flags.cacert, flags.cert, flags.key], () => readTls(flags), log),
    metadata: flags.authJwtToken ? { token: flags.authJwtToken } : {},
    timeoutMs: flags.commandTimeout,
    connectTimeoutMs: flags.dialTimeout,
    keepaliveIntervalMs: Math.max(flags.keepaliveTime, MIN_KEEPALIVE_MS),
    keepaliveTimeoutMs: flags.keepaliveTimeout,
    trace: flags.debug ? printAttempt : undefined,
  }
  return { ...options, user: selectLogin(await readUser(flags, options), flags.cert) }
}

/** Other variables that commands read, and `ETCDCTL_API`, which scripts set for older etcdctl. */
const OTHER_VARIABLES = ['write-out', 'hex', 'watch-key', 'watch-range-end', 'api']

/** A misspelled variable can send a command to the wrong cluster. Its value may be a password. */
function warnOfUnknownVariables(): void {
  const flags = addConnectionFlags(new Command()).options.map((option) => option.name())
  const known = new Set([...flags, ...OTHER_VARIABLES].map(toVariableName))
  for (const [variable, value] of Object.entries(process.env)) {
    if (!value || !variable.startsWith('ETCDCTL_') || known.has(variable)) continue
    const meant = didYouMean(variable.slice('ETCDCTL_'.length), flags, toVariableName)
    warn(`unrecognized environment variable ${variable}${meant}`)
  }
}

/** Creates an etcd client. Throws a UsageError if an endpoint is invalid. */
export function openClient(options: EtcdClientOptions): EtcdClient {
  try {
    return etcdClient(options)
  } catch (error) {
    throw error instanceof TypeError ? new UsageError(error.message) : error
  }
}

function addEndpoints(text: string, before: readonly string[]): readonly string[] {
  // Ignore empty items, because script-generated lists often have a trailing comma.
  const endpoints = text.split(',').filter((endpoint) => endpoint.trim() !== '')
  if (endpoints.length === 0) throw new InvalidArgumentError('At least one endpoint is required.')
  return [...(before === LOCAL ? [] : before), ...endpoints]
}

/** Loads the TLS options from the flags. Returns undefined if TLS is disabled. */
async function readTls(flags: ConnectionFlags): Promise<ClientTls | undefined> {
  const { cacert, cert, key, insecureTransport = true, insecureSkipTlsVerify = false } = flags
  if (!cert !== !key) throw new UsageError('--cert and --key must be given together')
  if (insecureTransport && !insecureSkipTlsVerify && !cacert && !cert) return undefined
  return {
    ...(cacert ? { ca: await readAuthorities(cacert).catch(blameFlags('cacert')) } : {}),
    ...(cert && key
      ? await readPair({ certFile: cert, keyFile: key }).catch(blameFlags('cert', 'key'))
      : {}),
    rejectUnauthorized: !insecureSkipTlsVerify,
  }
}

async function readUser(
  { user, password, passwordFile }: ConnectionFlags,
  options: EtcdClientOptions,
): Promise<User | undefined> {
  if (!user) return undefined
  if (passwordFile) {
    const fromFile = await readPasswordFile(passwordFile).catch((error: unknown) => {
      throw new UsageError(`--password-file ${passwordFile} cannot be used: ${explain(error)}`)
    })
    return { name: user.replace(/:.*/s, ''), password: fromFile }
  }
  if (password) return { name: user, password }
  const colon = user.indexOf(':')
  if (colon < 0) return await promptLogin(user, () => openClient(options))
  return { name: user.slice(0, colon), password: user.slice(colon + 1) }
}

function printAttempt({ method, error }: ClientEvent): void {
  process.stderr.write(`coracle: retrying ${method}: ${error.message}\n`)
}
