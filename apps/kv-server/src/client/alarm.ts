/** `coracle alarm`. */
import { toUnsigned } from '@coracle/etcd-protocol'
import { type AlarmMember, AlarmRequest_AlarmAction, AlarmType } from '@coracle/etcd-protocol/wire'
import { hexId } from '../base/text/ids.ts'
import type { ClientCommand, CommandGroup } from './client-command.ts'
import { fieldLines, type Style } from './formats.ts'
import { print } from './output.ts'
import { formatResponse, respond, type FormattedResponse } from './respond.ts'

const { GET, DEACTIVATE } = AlarmRequest_AlarmAction
const ALARM = 'etcdserverpb.Maintenance/Alarm'

const list: ClientCommand = {
  description:
    'Lists active alarms: NOSPACE (storage quota exceeded) or CORRUPT (members have diverged).',
  formats: ['json', 'fields'],
  run: (context) =>
    respond(context, ALARM, { action: GET }, ({ alarms }) => formatAlarms(alarms, context.flags)),
}

const disarm: ClientCommand = {
  description: 'Clears all alarms and prints them. An alarm is raised again if its cause persists.',
  formats: ['json', 'fields'],
  async run({ etcd, flags }) {
    const alarms: AlarmMember[] = []
    for (const { memberID, alarm } of (await etcd.raw.call(ALARM, { action: GET })).alarms)
      alarms.push(...(await etcd.raw.call(ALARM, { action: DEACTIVATE, memberID, alarm })).alarms)
    const formatted = formatAlarms(alarms, flags)
    await print(formatResponse('etcdserverpb.AlarmResponse', { alarms }, formatted, flags))
  },
}

export const alarm: CommandGroup = { commands: { list, disarm } }

function formatAlarms(alarms: readonly AlarmMember[], { hex }: Style): FormattedResponse {
  return {
    simple: alarms.map((each) => {
      // etcdctl omits a member ID of 0.
      const id = toUnsigned(each.memberID)
      return `${id === 0n ? '' : `memberID:${id} `}alarm:${nameType(each)}`
    }),
    fields: alarms.flatMap((each) => [
      ...fieldLines({
        MemberID: (hex ? hexId : toUnsigned)(each.memberID),
        AlarmType: nameType(each),
      }),
      '',
    ]),
  }
}

function nameType({ alarm: type }: AlarmMember): string {
  return Object.entries(AlarmType).find(([, number]) => number === type)?.[0] ?? String(type)
}
