/** A process with an embedded member. It answers each `Order` with one message, and sends one when it serves. */
import { on } from 'node:events'
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { type EmbeddedOptions, startEmbedded } from '@coracle/embedded'
import {
  fill,
  increment,
  type Load,
  measure,
  openAccounts,
  rewriteRows,
  ROWS_PER_COMMIT,
  type Usage,
} from './workload.ts'

export interface Orders {
  fill(size: { readonly rows: number; readonly rowBytes: number }): Promise<null>
  run(load: Load): Promise<Usage & { readonly longestStallMs: number }>
  /** The rows per second that {@link rewriteRows} achieves. */
  rewrite(load: Load): Promise<number>
  describe(nothing: null): Promise<{ isLeader: boolean; voters: number; endpoint: string }>
}

export type Order = { readonly name: keyof Orders; readonly argument: unknown }

const options = JSON.parse(process.argv[2] ?? '') as EmbeddedOptions
const secret = options.address && process.env['SECRET']
await using server = await startEmbedded({ ...options, secret, log() {} })
await using db = openAccounts(server.client, { limits: options.limits ?? {} })

const orders: Orders = {
  fill: ({ rows, rowBytes }) => fill(db, rows, rowBytes).then(() => null),
  async run(load) {
    const delays = monitorEventLoopDelay({ resolution: 5 })
    delays.enable()
    const usage = await measure((row) => increment(db, row), load)
    delays.disable()
    return { ...usage, longestStallMs: delays.max / 1e6 }
  },
  async rewrite(load) {
    // In turn, so that the commits under way never conflict.
    let commits = 0
    const count = Math.floor((load.to - load.from) / ROWS_PER_COMMIT)
    const next = () => rewriteRows(server.client, load.from + (commits++ % count) * ROWS_PER_COMMIT)
    const inFlight = Math.round(load.inFlight / ROWS_PER_COMMIT)
    return ROWS_PER_COMMIT * (await measure(next, { ...load, inFlight })).rate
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
