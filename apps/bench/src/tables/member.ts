/**
 * A child process that runs an embedded member. It notifies the parent over IPC when it is ready,
 * and then responds to each command (`Order`).
 */
import { on } from 'node:events'
import { type EmbeddedOptions, startEmbedded } from '@coracle/embedded'
import { watchStalls, type WithStall } from '../stalls.ts'
import { type CallLoad, type Consistency, openShop, timeCalls, type Timing } from './calls.ts'
import { fill, increment, type Load, measure, openAccounts, type Usage } from './workload.ts'

export interface Orders {
  fill(size: { readonly rows: number; readonly rowBytes: number }): Promise<null>
  run(load: Load): Promise<WithStall<Usage>>
  call(load: CallLoad & { readonly consistency: Consistency }): Promise<WithStall<Timing>>
  describe(nothing: null): Promise<{ isLeader: boolean; voters: number; endpoint: string }>
}

export type Order = { readonly name: keyof Orders; readonly argument: unknown }

const options = JSON.parse(process.argv[2] ?? '') as EmbeddedOptions
const secret = options.address && process.env['SECRET']
await using server = await startEmbedded({ ...options, secret, log() {} })
await using db = openAccounts(server.client)
let shops: ReturnType<typeof openShop> | undefined

const orders: Orders = {
  fill: ({ rows, rowBytes }) => fill(db, rows, rowBytes).then(() => null),
  run: (load) => watchStalls(() => measure((row) => increment(db, row), load)),
  async call(load) {
    const shop = (await (shops ??= openShop(server.client)))(load.consistency)
    return await watchStalls(() => timeCalls(shop, load))
  },
  async describe() {
    const { role, membership } = server.member.node.status()
    const endpoint = server.addresses[0] ?? ''
    return { isLeader: role === 'leader', voters: membership.voters.length, endpoint }
  },
}

process.send?.('serving')
for await (const [order] of on(process, 'message', { close: ['disconnect'] })) {
  const { name, argument } = order as Order
  process.send?.(await orders[name](argument as never))
}
