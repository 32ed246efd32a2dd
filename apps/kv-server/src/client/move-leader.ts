/** `coracle move-leader`. */
import { etcdClient } from '@coracle/etcd-client'
import { hexId } from '../base/text/ids.ts'
import type { ClientCommand, Context } from './client-command.ts'
import { queryEndpoint, listEndpoints } from './each-member.ts'
import { parseId } from './operands.ts'
import { respond } from './respond.ts'

export const moveLeader: ClientCommand = {
  operands: '<id>',
  description:
    'Transfers leadership to another member. --endpoints must include the current leader.',
  formats: ['json'],
  async run(context) {
    const targetID = parseId('member', context.operands[0])
    const { endpoint, id } = await findLeader(context)
    await using etcd = etcdClient({ ...context.clientOptions, endpoints: endpoint })
    const done = `Leadership transferred from ${id.toString(16)} to ${hexId(targetID)}`
    await respond({ ...context, etcd }, 'etcdserverpb.Maintenance/MoveLeader', { targetID }, done)
  },
}

async function findLeader(context: Context<object>): Promise<{ endpoint: string; id: bigint }> {
  const others: string[] = []
  for (const endpoint of await listEndpoints(context)) {
    const answer = await queryEndpoint(context, endpoint, (member) =>
      member.status({ waitForReady: false }),
    )
    if (answer.error === null && answer.result.leader === answer.result.memberId)
      return { endpoint, id: answer.result.memberId }
    others.push(`${endpoint} (${answer.error?.message ?? 'not the leader'})`)
  }
  throw new Error(
    `no leader endpoint given at ${others.join(', ')}\nNothing was changed. Name all members in --endpoints.`,
  )
}
