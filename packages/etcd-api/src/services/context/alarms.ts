/** etcdserverpb.Maintenance/Alarm, and the alarms that members raise automatically. */
import { toUnsigned } from '@coracle/etcd-protocol'
import {
  type AlarmRequest,
  AlarmRequest_AlarmAction as Action,
  type AlarmResponse,
} from '@coracle/etcd-protocol/wire'
import { type Alarm, type AlarmType, encodeCommand } from '@coracle/kv-state-machine'
import type { Cancellable } from '../call/call.ts'
import type { ServiceContext } from './context.ts'
import { outcome } from '../call/outcome.ts'
import { alarmTo, alarmTypeFrom } from '../../protocol/alarm.ts'

/**
 * Lists, raises or clears alarms.
 *
 * Listing is linearizable, because `etcdctl endpoint health` relies on it to check for a quorum.
 * Raising or clearing affects a single alarm. As in etcd, the alarm's member id defaults to 0 and
 * does not have to exist.
 */
export async function handleAlarm(
  context: ServiceContext,
  request: AlarmRequest,
  call: Cancellable,
): Promise<AlarmResponse> {
  const { stateMachine } = context.options
  const type = alarmTypeFrom(request.alarm)
  if (request.action === Action.GET) {
    await context.readBarrier(call)
    const alarms = stateMachine.alarms().filter((each) => type === null || each.type === type)
    return { header: context.header(stateMachine.revision), alarms: alarms.map(alarmTo) }
  }
  if (type === null) return { header: context.header(stateMachine.revision), alarms: [] }
  const action = request.action === Action.ACTIVATE ? 'raise' : 'clear'
  const memberId = toUnsigned(request.memberID).toString(16)
  const command = { action, alarm: { memberId, type } } as const
  const answer = await context.propose(encodeCommand({ type: 'alarm', request: command }), call)
  const { changed, revision } = outcome(answer, 'alarm')
  return { header: context.header(revision), alarms: changed.map(alarmTo) }
}

/** Formats an alarm in protobuf text format, matching etcd's Status response. */
export function describeAlarm(alarm: Alarm): string {
  const name = alarm.type === 'no-space' ? 'NOSPACE' : 'CORRUPT'
  const id = BigInt(`0x${alarm.memberId}`)
  return `${id === 0n ? '' : `memberID:${id} `}alarm:${name} `
}

/** Raises an alarm in the background. Defaults to the local member. */
export function raiseAlarm(
  context: ServiceContext,
  type: AlarmType,
  memberId: string = context.options.node.status().id,
): void {
  const { stateMachine } = context.options
  const isRaised = stateMachine
    .alarms()
    .some((each) => each.type === type && each.memberId === memberId)
  if (isRaised || context.pendingAlarms.has(`${memberId} ${type}`)) return
  context.pendingAlarms.add(`${memberId} ${type}`)
  const request = { action: 'raise', alarm: { memberId, type } } as const
  context
    .proposeOwn(encodeCommand({ type: 'alarm', request }))
    // On failure, the next check raises the alarm again.
    .catch(() => {})
    .finally(() => context.pendingAlarms.delete(`${memberId} ${type}`))
}
