/** Completes or rolls back a migration. */
import { fetchRevision } from '@coracle/backup/internal'
import { ClientError, etcdClient, type Status } from '@coracle/etcd-client'
import { withEndpoint } from '../../../base/member-endpoint.ts'
import type { Access } from '../operator/access.ts'
import { MigrationError } from '../operator/error.ts'
import { say } from '../operator/say.ts'
import { unfreeze } from './freeze.ts'
import { fetchMigrationStatus, follow } from './migration-status.ts'
import type { Clusters, Target, TargetState } from './target.ts'

export const FINISHED =
  'The migration is finished: the new cluster accepts writes, and its leases expire as usual.'

export const HOW_TO_FINISH =
  'When all clients have moved, stop the old cluster, and rerun the command with --finish. Until then, a copied lease cannot expire unless it has been renewed at the new cluster.'

/**
 * Finishes the migration, which re-enables lease expiry on the target. First checks that the source
 * cluster is stopped, unless `from` is null.
 */
export async function finish(target: Target, from: Access | null): Promise<void> {
  const state = await target.state()
  if (state.phase === 'none') return say('The cluster has no migration to finish.')
  if (state.phase === 'copied' || state.phase === 'following')
    throw new MigrationError(
      'nothing was changed: the migration has not switched yet. Use --switch first',
    )
  if (state.phase === 'switched') {
    if (from !== null) await checkStopped(from, state)
    await target.enter('finished', { ...state, revision: 0 })
  }
  say(FINISHED)
}

/**
 * Forces the target cluster to accept writes. Used if the source cluster is permanently
 * unavailable.
 */
export async function release(target: Target, to: Access): Promise<void> {
  const state = await target.state()
  if (state.phase === 'following') await checkLost(target, to, state)
  if (state.phase === 'copied' || state.phase === 'following' || !target.hasPhases)
    await target.enter('finished', { ...state, revision: 0 })
  say(`The cluster accepts writes, from revision ${(await fetchRevision(target)) + 1} on.`)
  if (state.phase === 'switched') say(HOW_TO_FINISH)
}

/** Rolls back a complete or partial cutover, unless a client has written to the target. */
export async function abort(clusters: Clusters): Promise<void> {
  const { source, target } = clusters
  const { phase, state, freezes } = await fetchMigrationStatus(clusters)
  // Increment the target's epoch first, so that it rejects any in-flight cutover request.
  // Otherwise both clusters could end up writable.
  if (phase === 'frozen') await follow(clusters, state)
  if (phase === 'switched' || phase === 'split') {
    const switchedAt = target.hasPhases ? state.revision : await fetchRevision(source)
    const writes = (await fetchRevision(target)) - switchedAt
    if (writes > 0 || state.phase === 'finished')
      throw new MigrationError(
        `nothing was changed: ${state.phase === 'finished' ? 'the migration is finished' : `the new cluster has ${writes} writes that the old one lacks`}. To keep the new cluster's writes, migrate back to a cluster restored from its snapshot. To discard them, stop the new cluster and run \`etcdctl alarm disarm\` on the old one`,
      )
    // Make the target read-only again. The request is conditional on the revision, so it fails if a
    // client wrote to the target after the check above.
    await follow(clusters, state, switchedAt)
  }
  for (const each of freezes) await unfreeze(source, each)
  say('The old cluster accepts writes. To resume the migration, rerun the command without --abort.')
}

async function checkStopped(from: Access, { source, sourceUrls }: TargetState): Promise<void> {
  const urls = new Set([...from.endpoints, ...sourceUrls])
  const found = await Promise.all(
    Array.from(urls, (url) => checkEndpointStopped(url, from, source)),
  )
  const problems = found.filter((problem) => problem !== null)
  if (problems.length > 0)
    throw new MigrationError(
      `nothing was changed: the old cluster may still renew leases: ${problems.join('; ')}. Stop its members, and rerun the command. If you know that they are stopped, leave out --from`,
    )
}

const NOT_LISTENING: readonly unknown[] = ['ECONNREFUSED', 'ENOENT']
/** `localhost` can resolve to ::1 on a machine without IPv6, where nothing listens either. */
const NO_IPV6: readonly unknown[] = ['EADDRNOTAVAIL', 'EAFNOSUPPORT', 'ENETUNREACH']

/** One name can stand for several members, so one refusal does not prove that all are stopped. */
function isRefusedEverywhere({ connectErrors = [] }: ClientError): boolean {
  return (
    connectErrors.length > 0 &&
    connectErrors.every(
      ({ code, address }) =>
        NOT_LISTENING.includes(code) || (address === '::1' && NO_IPV6.includes(code)),
    )
  )
}

/**
 * Checks that no member of the source cluster is running at `url`. Returns null if the connection
 * is refused or a different cluster responds, and an error message otherwise. A timeout counts as
 * an error, because the member may be running behind a network partition.
 */
async function checkEndpointStopped(
  url: string,
  from: Access,
  source: string,
): Promise<string | null> {
  const answer = await fetchStatus(url, from)
  if (answer instanceof ClientError)
    return isRefusedEverywhere(answer) ? null : `${url}: ${answer.message}`
  return answer.clusterId.toString(16) === source ? `${url} answers` : null
}

/**
 * Throws if the source cluster is still serving requests, which suggests that the user forgot
 * `--from`. This check is best-effort, because it connects with the target's credentials.
 */
async function checkLost(
  target: Target,
  to: Access,
  { source, sourceUrls }: TargetState,
): Promise<void> {
  const urls = sourceUrls.filter((url) => !target.urls.includes(url))
  // The target's TLS options do not imply that the source uses TLS.
  const answers = await Promise.all(
    urls.map((url) => fetchStatus(url, url.startsWith('http://') ? { ...to, tls: undefined } : to)),
  )
  const isServing = (answer: Status | ClientError): boolean =>
    !(answer instanceof ClientError) &&
    answer.clusterId.toString(16) === source &&
    answer.leader !== null
  const url = urls[answers.findIndex(isServing)]
  if (url !== undefined)
    throw new MigrationError(
      `nothing was changed: the old cluster is still running at ${url}. Add --from=${sourceUrls.join()} to switch without losing writes, or stop it first`,
    )
}

const STATUS_TIMEOUT_MS = 3_000

async function fetchStatus(url: string, access: Access): Promise<Status | ClientError> {
  await using client = etcdClient({
    ...withEndpoint(access, url),
    waitForReady: false,
    allowStartingMember: true,
  })
  try {
    return await client.status({ timeoutMs: STATUS_TIMEOUT_MS })
  } catch (error) {
    if (!(error instanceof ClientError)) throw error
    return error
  }
}
