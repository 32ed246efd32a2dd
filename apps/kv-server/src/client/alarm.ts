/** `coracle alarm`. */
import { toUnsigned } from '@coracle/etcd-protocol'
import { type AlarmMember, AlarmRequest_AlarmAction, AlarmType } from '@coracle/etcd-protocol/wire'
import { hexId } from '../base/text/ids.ts'
import type { ClientCommand, CommandGroup } from './client-command.ts'
import { fieldLines, type Style } from './formats.ts'
import { print } from './output.ts'
import { formatResponse, respond, type Wording } from './respond.ts'

const { GET, DEACTIVATE } = AlarmRequest_AlarmAction
const ALARM = 'etcdserverpb.Maintenance/Alarm'

const list: ClientCommand = {
  description:
    'Lists active alarms: NOSPACE (storage quota exceeded) or CORRUPT (members have diverged).',
  formats: ['json', 'fields'],
  run: (context) =>
    respond(context, ALARM, { action: GET }, ({ alarms }) => wordAlarms(alarms, context.flags)),
}

const disarm: ClientCommand = {
  description: 'Clears all alarms and prints them. An alarm is raised again if its cause persists.',
  formats: ['json', 'fields'],
  async run({ etcd, flags }) {
    const alarms: AlarmMember[] = []
    for (const { memberID, alarm } of (await etcd.raw.call(ALARM, { action: GET })).alarms)
      alarms.push(...(await etcd.raw.call(ALARM, { action: DEACTIVATE, memberID, alarm })).alarms)
    const wording = wordAlarms(alarms, flags)
    await print(formatResponse('etcdserverpb.AlarmResponse', { alarms }, wording, flags))
  },
}

export const alarm: CommandGroup = { commands: { list, disarm } }

function wordAlarms(alarms: readonly AlarmMember[], { hex }: Style): Wording {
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
