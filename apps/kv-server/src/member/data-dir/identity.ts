/**
 * `member.json` records which member owns a data directory. This prevents a member from voting with
 * another member's Raft log (Raft paper, §5.2).
 */
import { existsSync } from 'node:fs'
import { access, chmod, constants, readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { StorageError } from '@coracle/raft-core'
import { memberIdOf } from '@coracle/etcd-api/internal'
import { corruptionError, isFileOfVolume } from '@coracle/raft-core/internal'
import type { Log } from '../../base/log/log.ts'
import { OperatorError } from '../../base/operator-error.ts'
import { quoted } from '../../base/text/quoted.ts'
import type { ServerConfig } from '../config/config.ts'
import { CLUSTER_FLAGS } from '../flags/clustering.ts'
import { durableDirectory, toTemporaryPath } from './durable.ts'
import { hasNewEtcdData } from './etcd-data.ts'
import { type Files, localFiles, readFileNames } from './files.ts'
import { ETCD_MEMBER, findDirectoryConflict } from './foreign-files.ts'
import { readRestored, RESTORED_FILE } from './restored.ts'
import { decodeChecksummed, encodeChecksummed, throwIfNewerFormat } from './checksummed-json.ts'

/** The data directory is unusable for this member. The message includes the path. */
export class DirectoryError extends OperatorError {
  override readonly name = 'DirectoryError'
}

/** The member was removed from the cluster and cannot rejoin with this data. */
export class RemovedError extends Error {
  override readonly name = 'RemovedError'

  constructor() {
    super('the member has been permanently removed from the cluster')
  }
}

/** The member's cluster was replaced by a recovery or a restore, and its data is kept as a copy. */
export class FencedError extends DirectoryError {
  constructor(dataDir: string) {
    super(
      `data directory ${dataDir} belongs to a cluster that a recovery or restore has replaced, so this member must not start. Its data is intact. ` +
        "Check the new cluster's data. Then delete this member's data (in Kubernetes, its volume claim and pod), so that it joins the new cluster. " +
        'If the recovery or restore failed and changed nothing, run `coracle prepare --fence=off` (in the Helm chart, set unfence)',
    )
  }
}

export interface Identity {
  readonly format: 1
  readonly name: string
  /** The member ID in hexadecimal. `clusterId` uses the same format. */
  readonly memberId: string
  readonly clusterId: string
  /** Identifies the snapshot that the cluster was restored from, if any. */
  readonly origin?: string | undefined
  /** The `--initial-cluster-token` used at bootstrap. */
  readonly token?: string
  /** This member's peer URLs in the last committed cluster configuration. */
  readonly peerUrls?: readonly string[]
  /** Whether the member has advertised other peer URLs, which the cluster may have committed. */
  readonly isMoving?: boolean | undefined
  /** Whether {@link discardIdentity} was interrupted. */
  readonly isDiscarded?: boolean
  /** Whether the member joined an existing cluster. */
  readonly joined?: boolean
  /** Whether the member was removed from the cluster. */
  readonly removed?: boolean | undefined
  /** Set by {@link recordFence}. `removed` then has no meaning. */
  readonly isFenced?: boolean | undefined
}

/** The configuration that identifies a member. */
type IdentifiedConfig = Pick<
  ServerConfig,
  | 'dataDir'
  | 'name'
  | 'member'
  | 'advertisePeerUrls'
  | 'clusterId'
  | 'origin'
  | 'clusterToken'
  | 'isNewCluster'
>

const FILE = 'member.json'
/**
 * The fields covered by the checksum. Mutable fields are excluded, because older releases update
 * them without recomputing the checksum.
 */
const CHECKSUMMED_FIELDS = ['name', 'memberId', 'clusterId', 'origin', 'token', 'joined'] as const
const STORAGE = 'raft'
const STATE = 'state'
/** The subdirectory for generated self-signed certificates. */
const FIXTURES = 'fixtures'
const OWN = [FILE, RESTORED_FILE].flatMap((name) => [name, toTemporaryPath(name)])
/** The data directory entries that hold a member's state. */
export const MEMBER_FILES: readonly string[] = [...OWN, STORAGE, STATE]
const ID_FORM = /^[1-9a-f][0-9a-f]{0,15}$/

/** Returns the directory for the Raft log and snapshots. */
export function storageLocation({ dataDir }: Pick<ServerConfig, 'dataDir'>): string {
  return join(dataDir, STORAGE)
}

/** Returns the key-value store directory. */
export function stateLocation({ dataDir }: Pick<ServerConfig, 'dataDir'>): string {
  return join(dataDir, STATE)
}

/**
 * Returns the Raft log directory and the key-value store directory. Either may be a symlink or a
 * mount point.
 */
export function listPartDirectories(dataDir: string): readonly string[] {
  return [storageLocation({ dataDir }), stateLocation({ dataDir })]
}

/**
 * Whether the data directory already belongs to a cluster, in which case the bootstrap flags are
 * ignored. This is true after the first start, or after a `snapshot restore` that was given the
 * initial cluster flags.
 */
export function isInitialized(dataDir: string, files: Files = localFiles): boolean {
  if (files.exists(join(dataDir, FILE))) return true
  try {
    return (readRestored(dataDir, files)?.beginning ?? null) !== null
  } catch {
    // Ignore the error here. It is reported later, during startup.
    return false
  }
}

/** Returns the file names that Coracle did not create. */
export function foreignAmong(names: readonly string[]): readonly string[] {
  return names.filter((name) => name !== FIXTURES && !MEMBER_FILES.includes(name))
}

/** Returns recovery instructions for a directory that contains both etcd and Coracle data. */
export function howToChooseData(dataDir: string, names: readonly string[]): string {
  const own = names.filter((name) => MEMBER_FILES.includes(name)).join(', ')
  return `To serve etcd's data, move ${own} out of the directory, and run \`coracle migrate --data-dir ${quoted(dataDir)}\`. To serve Coracle's, move ${ETCD_MEMBER} out of it`
}

/**
 * Like {@link readFileNames}, but lists only files and symlinks. Returns an empty list if the
 * directory is missing.
 */
export async function filesIn(directory: string): Promise<readonly string[]> {
  const found = existsSync(directory) ? await readdir(directory, { withFileTypes: true }) : []
  const files = found.filter((each) => each.isFile() || each.isSymbolicLink())
  return files.map(({ name }) => name).filter((name) => !isFileOfVolume(name))
}

/**
 * Creates the data directory if needed, and checks that it belongs to this member. Returns the
 * stored member identity, or null on first start.
 */
export async function claimDirectory(config: ServerConfig, log: Log): Promise<Identity | null> {
  const { dataDir } = config
  return reportFailure(dataDir, async () => {
    await durableDirectory(dataDir)
    const names = await readFileNames(dataDir)
    const isInUse = names.includes(FILE)
    const foreign = foreignAmong(names)
    // Allow etcd's `member` directory, because `coracle migrate` leaves it in place.
    const others = names.includes(RESTORED_FILE)
      ? foreign.filter((name) => name !== ETCD_MEMBER)
      : foreign
    const reason = isInUse ? null : await findDirectoryConflict(dataDir, others)
    if (reason !== null) throw new DirectoryError(`data directory ${dataDir} ${reason}`)
    if (await hasNewEtcdData(dataDir, log))
      throw new DirectoryError(
        `data directory ${dataDir} contains etcd data that was written after Coracle's data was created. ${howToChooseData(dataDir, names)}`,
      )
    if (foreign.length > 0)
      log.warn({ 'data-dir': dataDir, files: foreign }, 'found other files in the data directory')
    await checkWritable(dataDir)
    await restrictAccess(dataDir, log)
    return await loadIdentity(config, localFiles)
  })
}

/** Returns the stored identity after checking it against the flags, or null on first start. */
export async function loadIdentity(config: ServerConfig, files: Files): Promise<Identity | null> {
  if (!files.exists(join(config.dataDir, FILE))) return null
  const identity = await readIdentity(config.dataDir, files)
  if (identity.isDiscarded === true) {
    await discardIdentity(config, files)
    return null
  }
  checkIdentity(config, identity)
  return identity
}

const HOW_TO_MAKE_WRITABLE: Readonly<Record<string, string>> = {
  EROFS: 'is on a read-only file system; under systemd, add it to ReadWritePaths= of the unit',
  EACCES: 'is not writable by this user; change its owner with `chown -R`',
}

async function checkWritable(dataDir: string): Promise<void> {
  for (const part of listPartDirectories(dataDir)) {
    const path = existsSync(part) ? part : dataDir
    await access(path, constants.W_OK).catch((cause: NodeJS.ErrnoException) => {
      const advice = HOW_TO_MAKE_WRITABLE[cause.code ?? '']
      if (advice === undefined) throw cause
      throw new DirectoryError(`data directory ${dataDir} cannot be used: ${path} ${advice}`)
    })
  }
}

/**
 * Makes the Raft log directory accessible only to its owner, because the log contains password
 * hashes and tokens. Also warns if other users can access the data directory.
 */
async function restrictAccess(dataDir: string, log: Log): Promise<void> {
  // Windows has no POSIX modes: a directory inherits access rights from its parent.
  if (process.getuid === undefined) return
  const storage = join(dataDir, STORAGE)
  const readMode = async (path: string): Promise<number> =>
    ((await stat(path).catch(() => null))?.mode ?? 0) & 0o777
  if ((await readMode(storage)) & 0o077)
    await chmod(storage, 0o700).catch((error: unknown) =>
      log.warn(
        { error: String(error) },
        'failed to restrict the permissions of the log: other users may be able to read it',
      ),
    )
  const mode = await readMode(dataDir)
  if (mode & 0o007)
    log.warn(
      { 'data-dir': dataDir, mode: mode.toString(8), recommended: '700' },
      'the data directory is accessible to other users',
    )
}

/**
 * Applies the stored member ID and cluster ID to the configuration. The IDs cannot be derived from
 * the flags, because the flags may have changed since bootstrap.
 */
export function withIdentity(config: ServerConfig, identity: Identity): ServerConfig {
  const isInitialMember = identity.joined !== true && formatClusterId(config) === identity.clusterId
  // Bootstrap flags are optional after the first start, but `--auto-join` peers check the token.
  const isTokenUnset = config.clusterToken === CLUSTER_FLAGS['initial-cluster-token'].default
  return {
    ...config,
    clusterToken: (isTokenUnset ? identity.token : undefined) ?? config.clusterToken,
    member: {
      ...config.member,
      id: memberIdOf(identity.memberId),
      nodeId: identity.memberId,
    },
    clusterId: BigInt(`0x${identity.clusterId}`),
    origin: identity.origin,
    isNewCluster: isInitialMember,
  }
}

/**
 * Writes `member.json` on first start. Call this after creating and locking the Raft log, and
 * before the member can vote. This order lets later starts detect a lost Raft log: if `member.json`
 * exists, the log must exist too.
 */
export async function recordIdentity(
  config: IdentifiedConfig,
  files: Files = localFiles,
): Promise<Identity> {
  const { dataDir } = config
  const identity = toIdentity(config)
  await reportFailure(dataDir, async () => {
    if (files.exists(join(dataDir, FILE)))
      throw new DirectoryError(`data directory ${dataDir} was just initialized by another member`)
    await writeIdentity(dataDir, identity, files)
  })
  return identity
}

/**
 * Rolls back data directory initialization. The Raft log must be closed and contain only the
 * initial state. After a crash, the next start completes the rollback instead of reporting a
 * lost log.
 */
export async function discardIdentity(
  { dataDir }: Pick<ServerConfig, 'dataDir'>,
  files: Files,
): Promise<void> {
  await amendIdentity(dataDir, { isDiscarded: true }, files)
  await reportFailure(dataDir, async () => {
    await clearParts(dataDir, files)
    await files.remove(join(dataDir, FILE))
  })
}

/** Empties the Raft log and key-value store directories, which may be mount points. */
export async function clearParts(dataDir: string, files: Files): Promise<void> {
  for (const part of listPartDirectories(dataDir)) if (files.exists(part)) await files.empty(part)
}

/**
 * Adds a checksum to a `member.json` file written by an older release. Call this only after
 * verifying that the file matches the Raft log.
 */
export async function addIdentityChecksum(
  { dataDir }: ServerConfig,
  files: Files = localFiles,
): Promise<void> {
  if (!new TextDecoder().decode(files.read(join(dataDir, FILE))).includes('"checksum"'))
    await amendIdentity(dataDir, {}, files)
}

/** Records that the member was removed, so that it does not start again. */
export function recordRemoval(
  { dataDir }: Pick<ServerConfig, 'dataDir'>,
  files: Files = localFiles,
): Promise<void> {
  return amendIdentity(dataDir, { removed: true }, files)
}

/**
 * Prevents the member from starting, until the fence is lifted or a new cluster is forced from it.
 * Clears `removed`, which release 1.0 stored with each fence.
 */
export function recordFence(dataDir: string, isFenced: boolean): Promise<void> {
  return amendIdentity(dataDir, { removed: undefined, isFenced: isFenced || undefined }, localFiles)
}

/** Call this before advertising new peer URLs, because the member may never see them commit. */
export function recordMoving({ dataDir }: ServerConfig, files: Files): Promise<void> {
  return amendIdentity(dataDir, { isMoving: true }, files)
}

/** Persists the advertised peer URLs after the membership update commits. */
export function recordPeerUrls(config: ServerConfig, files: Files): Promise<void> {
  const change = { peerUrls: config.advertisePeerUrls, isMoving: undefined }
  return amendIdentity(config.dataDir, change, files)
}

async function amendIdentity(
  dataDir: string,
  change: Partial<Identity>,
  files: Files,
): Promise<void> {
  await reportFailure(dataDir, async () => {
    await writeIdentity(dataDir, { ...(await readIdentity(dataDir, files)), ...change }, files)
  })
}

function toIdentity(config: IdentifiedConfig): Identity {
  const { name, member, advertisePeerUrls: peerUrls, clusterToken: token, isNewCluster } = config
  const identity = {
    format: 1,
    name,
    memberId: member.nodeId,
    clusterId: formatClusterId(config),
    origin: config.origin,
    token,
    peerUrls,
  } as const
  return isNewCluster ? identity : { ...identity, joined: true }
}

function formatClusterId({ clusterId }: Pick<ServerConfig, 'clusterId'>): string {
  return clusterId.toString(16)
}

/** Wraps errors in a {@link DirectoryError} that names the directory. */
export async function reportFailure<Result>(
  dataDir: string,
  work: () => Result | Promise<Result>,
): Promise<Result> {
  try {
    return await work()
  } catch (cause) {
    if ([DirectoryError, RemovedError, StorageError].some((known) => cause instanceof known))
      throw cause
    const why = cause instanceof Error ? cause.message : String(cause)
    throw new DirectoryError(
      `data directory ${dataDir} cannot be used: ${why}; --data-dir selects another one`,
      { cause },
    )
  }
}

/**
 * Checks that the member name and cluster token match the stored identity. Peer URLs are not
 * checked, because they are allowed to change.
 */
function checkIdentity(config: ServerConfig, found: Identity): void {
  const { dataDir, name, clusterToken, isNewCluster } = config
  const belongs = `data directory ${dataDir} belongs to member ${found.name}`
  if (found.name !== name)
    throw new DirectoryError(
      `${belongs}, but this member is named ${name}: use a separate --data-dir for each`,
    )
  if (found.isFenced === true && !config.forceNewCluster) throw new FencedError(dataDir)
  if (found.removed === true && found.isFenced !== true) {
    if (!config.forceNewCluster) throw new RemovedError()
    throw new DirectoryError(
      `${belongs}, which was removed, so it cannot force a new cluster. Its data is intact. To use it, restore a new cluster with \`coracle snapshot restore ${quoted(dataDir)}\``,
    )
  }
  if (!isNewCluster) return
  // Treat the default token as unset, so that it matches any stored token.
  const tokens = [found.token, CLUSTER_FLAGS['initial-cluster-token'].default]
  const isSame =
    found.token === undefined
      ? found.clusterId === formatClusterId(config)
      : tokens.includes(clusterToken)
  if (isSame) return
  throw new DirectoryError(
    `${belongs} of cluster ${found.clusterId}, and the flags describe cluster ${formatClusterId(config)}`,
  )
}

export async function readIdentity(dataDir: string, files: Files = localFiles): Promise<Identity> {
  const bytes = files.read(join(dataDir, FILE))
  const identity = parse(bytes)
  if (identity !== null) return identity
  throwIfNewerFormat(bytes, dataDir)
  throw corruptionError(dataDir, `${FILE} cannot be read`)
}

function parse(bytes: Uint8Array): Identity | null {
  const value = decodeChecksummed<Identity>(bytes, CHECKSUMMED_FIELDS)
  const { format, name, memberId, clusterId, peerUrls = [] } = value ?? {}
  const hasIds = [memberId, clusterId].every((id) => ID_FORM.test(String(id)))
  const isGood = format === 1 && typeof name === 'string' && hasIds && Array.isArray(peerUrls)
  return isGood ? (value as Identity) : null
}

function writeIdentity(dataDir: string, identity: Identity, files: Files): Promise<void> {
  return files.replace(join(dataDir, FILE), encodeChecksummed(identity, CHECKSUMMED_FIELDS))
}
