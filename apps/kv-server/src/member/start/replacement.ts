/** Builds recovery instructions for a member whose data is lost or corrupted. */
import { InvariantError, RaftError, StorageError } from '@coracle/raft-core'
import { type RejectionAdvice, rejectionOf } from '@coracle/raft-core/internal'
import { causes, REPLACE_MEMBER } from '../../base/log/explain.ts'
import { quoted } from '../../base/text/quoted.ts'
import type { ServerConfig } from '../config/config.ts'
import { readIdentity } from '../data-dir/identity.ts'

type FailedMember = Pick<ServerConfig, 'dataDir' | 'name' | 'advertisePeerUrls' | 'initialMembers'>

/**
 * Returns repair or replacement instructions to append to an error, or an empty string if neither
 * is needed.
 */
export async function howToReplace(member: FailedMember, error: unknown): Promise<string> {
  if (causes(error).some(rejectionOf)) return ''
  if (causes(error).some(isStateMissing)) return howToRepair(member)
  const advice = causes(error)
    .map(adviceAfter)
    .find((each) => each !== null)
  if (advice === undefined) return ''
  const identity = await readIdentity(member.dataDir).catch(() => null)
  const alone = member.initialMembers.length > 1 ? '' : `. ${howToRestore(member)}`
  return `${advice}: ${listReplacementSteps(member, identity?.memberId)}${alone}`
}

/** Returns the options with which raft-core describes and clears a rejection of the data directory. */
export function rejectionOptions(config: ServerConfig): {
  readonly clearRejection: string
  readonly rejectionAdvice: RejectionAdvice
} {
  const rejectionAdvice: RejectionAdvice = {
    copy: `Leave that member as it is. For a separate cluster, run \`coracle snapshot restore ${quoted(config.dataDir)} --data-dir NEW_DIR\``,
    copyException:
      "Only if this is the member's up-to-date directory, and the other process has stopped permanently",
    'lost-log':
      'If you still have the up-to-date directory, start from it. Otherwise, replace this member: ' +
      `${listReplacementSteps(config, config.member.nodeId)}. ` +
      'If the others have no quorum, use --force-new-cluster on the one with the most recent log',
    override: (token) => `--clear-rejection=${token}`,
  }
  return { clearRejection: config.clearRejection, rejectionAdvice }
}

function listReplacementSteps(
  { dataDir, name, advertisePeerUrls }: FailedMember,
  memberId: string | undefined,
): string {
  const remove =
    memberId === undefined
      ? '`etcdctl member remove ID` (`etcdctl member list` has the ID)'
      : `\`etcdctl member remove ${memberId}\``
  const urls = advertisePeerUrls.join(',')
  return [
    `at another member, ${remove}`,
    `and \`etcdctl member add ${quoted(name)} --peer-urls=${quoted(urls)}\`,`,
    `then empty ${dataDir}, and start this one with --initial-cluster-state=existing`,
    'and the --initial-cluster that the second command prints',
    '(both also work with `coracle` in place of `etcdctl`)',
  ].join(' ')
}

/** Returns instructions for repairing the key-value store from a peer, to append to an error. */
export function howToRepair({ dataDir }: Pick<FailedMember, 'dataDir'>): string {
  return (
    `; copy the state of another member with \`coracle repair --data-dir ${quoted(dataDir)} --from PEER_URL\`. ` +
    howToRestore({ dataDir })
  )
}

function howToRestore({ dataDir }: Pick<FailedMember, 'dataDir'>): string {
  return (
    'If there is no other member, restore a snapshot with `coracle snapshot restore`, or the intact data in ' +
    `this directory with \`coracle snapshot restore ${quoted(dataDir)} --data-dir NEW_DIR --skip-hash-check\``
  )
}

function isStateMissing(error: Error): boolean {
  return error instanceof RaftError && error.code === 'STATE_MISSING'
}

/**
 * Returns member replacement advice for an error, or null if no replacement is needed. Returns an
 * empty string for corruption errors, because their message already contains the advice.
 */
function adviceAfter(error: Error): string | null {
  if (error instanceof StorageError && error.code === 'CORRUPT') return ''
  // The directory is a copy, and its member is healthy.
  if (error instanceof RaftError && error.runningAt !== undefined) return null
  if (error instanceof RaftError && error.code === 'WRONG_STORAGE')
    return `; restore its original log, or ${REPLACE_MEMBER}`
  // An invariant violation means that the Raft log does not match the entries this member
  // acknowledged. This can happen if the log was restored from an old copy.
  const isBroken = error instanceof InvariantError
  return isBroken ? `; ${REPLACE_MEMBER}` : null
}
