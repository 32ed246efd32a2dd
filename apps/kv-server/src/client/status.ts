/** `coracle status`. */
import { etcdClient, type EtcdClientOptions } from '@coracle/etcd-client'
import { withEndpoint } from '../base/member-endpoint.ts'
import { formatTable } from '../base/text/table.ts'
import { type BackupFacts, fetchBackup } from '../console/health/backup.ts'
import { diagnose, type Finding } from '../console/health/diagnosis.ts'
import {
  ClusterClients,
  pollJoiningMembers,
  pollMembers,
  type ClusterStatus,
  type PolledMember,
} from '../console/health/poll.ts'
import { IS_STARTING, isStarting } from '../console/health/starting.ts'
import { toFailure } from '../console/operations/failure.ts'
import { formatBytes, formatDuration } from '../base/text/units.ts'
import type { ClientCommand } from './client-command.ts'
import { describeFailure } from './failure.ts'
import { printIgnoringEpipe } from './output.ts'

const TITLES = [
  'NAME',
  'ID',
  'CLIENT URLS',
  'ROLE',
  'VERSION',
  'SIZE',
  'TERM',
  'REVISION',
  'PRIORITY',
]

export const status: ClientCommand = {
  description:
    'Checks all members, reports problems and suggests fixes. Exits with 1 if a problem is critical.',
  formats: ['json', 'table'],
  isDiagnostic: () => true,
  async run({ clientOptions, flags }) {
    await using clients = new ClusterClients(clientOptions)
    const { facts, findings } = await checkCluster(clients).catch((error: unknown) =>
      explainStartup(clientOptions, error),
    )
    if (flags.writeOut === 'json')
      await printIgnoringEpipe([JSON.stringify({ ...facts, findings })])
    else await printIgnoringEpipe(formatStatus(facts, findings))
    return findings.some(({ severity }) => severity === 'critical') ? 1 : 0
  },
}

function checkCluster(clients: ClusterClients) {
  return pollMembers(clients).then(
    async (polled) => {
      const withoutLeader = polled.members
        .filter((member) => !member.status?.leaderId)
        .flatMap(({ endpoint, clientUrls }) => endpoint ?? clientUrls.slice(0, 1))
      const [backup, starting] = await Promise.all([
        fetchBackup(clients.any),
        findStarting(clients.options, withoutLeader),
      ])
      const facts = { ...polled, backup }
      return { facts, findings: [...diagnose(facts), ...starting] }
    },
    async (error: unknown) => describeJoining(await pollJoiningMembers(clients, error)),
  )
}

async function explainStartup(options: EtcdClientOptions, error: unknown): Promise<never> {
  if (toFailure(error).reason !== 'unavailable') throw error
  const [starting] = await findStarting(options, [options.endpoints ?? []].flat())
  if (starting === undefined) throw error
  throw new Error([describeFailure(error), starting.text, starting.advice].join('\n'))
}

/** Returns one finding for all starting members at `urls`, or none. */
async function findStarting(
  options: EtcdClientOptions,
  urls: readonly string[],
): Promise<readonly Finding[]> {
  const found = await Promise.all(
    urls.map(async (url) => {
      // A starting member would hold the login.
      await using etcd = etcdClient({ ...withEndpoint(options, url), user: undefined })
      return (await isStarting(etcd)) ? [url] : []
    }),
  )
  const starting = found.flat()
  if (starting.length === 0) return []
  const text = `${starting.length === 1 ? 'The' : 'Each'} member at ${starting.join(', ')} ${IS_STARTING}.`
  const advice = 'If this persists, see its log, and check that it can reach a quorum.'
  return [{ severity: 'warning', text, advice }]
}

/** Without a member list, `diagnose` would mistake these members for a cluster without a quorum. */
function describeJoining(members: readonly PolledMember[]) {
  const findings = members.map(({ id }): Finding => ({
    severity: 'critical',
    text: `Member ${id} has not received any data from a leader yet, so it cannot list the members.`,
    advice: 'Check its log. To check the cluster, pass only the other members to `--endpoints`.',
  }))
  return { facts: { clusterId: '', members, alarms: [], elections: [], backup: null }, findings }
}

function* formatStatus(
  { members, backup }: ClusterStatus,
  findings: readonly Finding[],
): Iterable<string> {
  yield* formatTable(
    TITLES,
    members.toSorted((a, b) => a.name.localeCompare(b.name)).map(formatCells),
  )
  for (const { name, failure } of members) if (failure) yield `${name}: ${failure}`
  if (backup?.revision) yield formatBackup(backup)
  for (const { severity, text, advice } of findings) {
    yield ''
    yield severity === 'ok' ? text : `${severity.toUpperCase()}: ${text}`
    if (advice !== '') yield advice
  }
}

function formatBackup({ to, revision, ageMs, runners }: BackupFacts): string {
  const age = ageMs === 0 ? 'up to date' : `${formatDuration(ageMs)} old`
  return `Backup: ${age}, revision ${revision}, in ${to}; agents: ${runners}`
}

function formatCells(member: PolledMember): readonly string[] {
  const cells = [member.name, member.id, member.clientUrls.join(','), describeRole(member)]
  if (member.status === null) return cells
  const { version, sizeBytes, term, revision, leaderPriority = '' } = member.status
  return [
    ...cells,
    version,
    formatBytes(sizeBytes),
    String(term),
    String(revision),
    String(leaderPriority),
  ]
}

function describeRole(member: PolledMember): string {
  // Scripts match these values, so they must not change.
  if (member.status === null) return member.name === '' ? 'unstarted' : 'no answer'
  if (member.status.leaderId === null) return 'no leader'
  if (member.status.leaderId === member.id) return 'leader'
  return member.isLearner ? 'learner' : 'follower'
}
