/** Replaces the requests that an older peer does not answer. */
import type { NodeId } from '../../types.ts'
import type { HostedGroup } from '../contract.ts'
import type { Requests } from '../peers/requests.ts'
import type { Replica } from '../replicas/replica.ts'
import { positionIn, type ReplicaPosition } from '../rules/position.ts'
import type { Report } from '../rules/reports.ts'

/** Creates a first replica because of a Raft message, since a process without a host sends no report. */
export async function joinWithoutHost<Group extends HostedGroup>(
  replica: Replica<Group>,
): Promise<void> {
  if (replica.record.generation >= 0) return
  await replica.create({ generation: 0, state: 'live', predatesHost: true })
  replica.start()
}

/** Release 0.8 ignores `positions`. It unloads nothing, so its reports have the same information. */
export async function positionsFromReports(
  requests: Requests,
  process: NodeId,
  names: readonly string[],
  reportOn: (name: string) => Report,
): Promise<readonly ReplicaPosition[] | null> {
  const exchanges = names.map((name) =>
    requests.call(process, 'exchange', [name, { ...reportOn(name), isPassive: true }]),
  )
  const reports = await Promise.all(exchanges)
  return reports.every((report) => report !== null)
    ? reports.map((report) => positionIn(report, false))
    : null
}
