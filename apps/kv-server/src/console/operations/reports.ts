/** The members of a Coracle cluster, all asked through one of them. */
import type { Cluster } from '@coracle/console/api'
import type { Member, ReportResponse } from '@coracle/etcd-protocol/wire'
import { alarmsOf, reportOf, type Survey, type SurveyedMember } from '../../health/survey.ts'
import { hexId } from '../../text/ids.ts'
import { failureOf } from '../failure.ts'
import type { Caller } from './operation.ts'

/** After this time, a member counts as not answering. */
export const MEMBER_TIMEOUT_MS = 2_000

/** Rejects with UNIMPLEMENTED for etcd. */
export async function reportedSurvey({
  etcd,
  options,
}: Caller): Promise<Omit<Survey, 'elections'> & Pick<Cluster, 'elections'>> {
  const own = await etcd.raw.call('coracle.Inspection/Report', {}, options)
  const ask = async ({ ID, name, isLearner, clientURLs }: Member): Promise<SurveyedMember> => {
    const status = await etcd.raw
      .call(
        'coracle.Inspection/Report',
        { member_id: ID },
        { ...options, timeoutMs: MEMBER_TIMEOUT_MS },
      )
      .then(
        (response) => reportOf(response).status,
        (error: unknown) =>
          failureOf(error).reason === 'unsupported' ? ofEarlierRelease(own) : null,
      )
    return { id: hexId(ID), name, isLearner, clientUrls: clientURLs, status }
  }
  const members = await Promise.all(own.members.map(ask))
  return {
    clusterId: hexId(own.status?.header?.cluster_id),
    members,
    alarms: alarmsOf(members),
    elections: reportOf(own).elections,
  }
}

/** During a rolling upgrade. All that is known of such a member is that it answers. */
function ofEarlierRelease(own: ReportResponse): SurveyedMember['status'] {
  const { leaderId, term, revision } = reportOf(own).status
  return {
    leaderId,
    term,
    revision,
    version: '(earlier)',
    appliedIndex: 0,
    sizeBytes: 0,
    sizeInUseBytes: 0,
    quotaBytes: 0,
    errors: [],
  }
}
