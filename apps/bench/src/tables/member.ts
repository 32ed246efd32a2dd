/**
 * A child process that runs an embedded member. It notifies the parent over IPC when it is ready,
 * and then responds to each command (`Order`).
 */
import { on } from 'node:events'
import { type EmbeddedOptions, startEmbedded } from '@coracle/embedded'
import { watchStalls, type WithStall } from '../stalls.ts'
import { type CallLoad, type Consistency, openShop, timeCalls, type Timing } from './calls.ts'
import { block, type HandlerLoad, runHandlers } from './handlers.ts'
import { type Probe, probe } from './probe.ts'
import { fill, increment, type Load, measure, openAccounts, type Usage } from './workload.ts'

export interface Orders {
  fill(size: { readonly rows: number; readonly rowBytes: number }): Promise<null>
  run(load: Load): Promise<WithStall<Usage>>
  call(load: CallLoad & { readonly consistency: Consistency }): Promise<WithStall<Timing>>
  runHandlers(load: HandlerLoad): Promise<null>
  /** Measures latency while running the handlers. */
  probe(load: HandlerLoad): Promise<Probe>
  block(durationMs: number): Promise<null>
  describe(
    nothing: null,
  ): Promise<{ isLeader: boolean; term: number; voters: number; endpoint: string }>
}

export type Order = { readonly name: keyof Orders; readonly argument: unknown }

const options = JSON.parse(process.argv[2] ?? '') as EmbeddedOptions
const secret = options.address && process.env['SECRET']
await using server = await startEmbedded({ ...options, secret, log() {} })
await using db = openAccounts(server.client)
let shops: ReturnType<typeof openShop> | undefined
const shopWith = async (consistency: Consistency) =>
  (await (shops ??= openShop(server.client)))(consistency)

const orders: Orders = {
  fill: ({ rows, rowBytes }) => fill(db, rows, rowBytes).then(() => null),
  run: (load) => watchStalls(() => measure((row) => increment(db, row), load)),
  async call(load) {
    const shop = await shopWith(load.consistency)
    return await watchStalls(() => timeCalls(shop, load))
  },
  runHandlers: (load) => runHandlers(load).then(() => null),
  async probe(load) {
    const shop = await shopWith('linearizable')
    const [result] = await Promise.all([probe(shop, load.seconds), runHandlers(load)])
    return result
  },
  async block(durationMs) {
    block(durationMs)
    return null
  },
  async describe() {
    const { role, term, membership } = server.member.node.status()
    const endpoint = server.addresses[0] ?? ''
    return { isLeader: role === 'leader', term, voters: membership.voters.length, endpoint }
  },
}

process.send?.('serving')
for await (const [order] of on(process, 'message', { close: ['disconnect'] })) {
  const { name, argument } = order as Order
  process.send?.(await orders[name](argument as never))
}
