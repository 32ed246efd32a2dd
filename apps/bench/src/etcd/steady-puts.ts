/** An open-loop workload that sends puts at a fixed rate. */
import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import type { GoProgram } from '../go-program.ts'
import { putRequest } from './requests.ts'
import { call, connect } from './streams.ts'

const PUT_EVERY_MS = 5

export interface Outage {
  /** The longest time between two acknowledgements. */
  readonly pauseMs: number
  readonly failed: number
}

/**
 * Starts the workload and returns a function that stops it. The first address must be the leader's.
 */
export type StartPuts = (addresses: readonly string[]) => Promise<() => Promise<Outage>>

/** Sends puts to the followers round-robin, without retries. */
export const putAtFollowers: StartPuts = async (addresses) => {
  const clients = addresses.slice(1).map(connect)
  const puts: Promise<unknown>[] = []
  let failed = 0
  let pauseMs = 0
  let answeredAt = Number.POSITIVE_INFINITY
  const answered = (): void => {
    pauseMs = Math.max(pauseMs, performance.now() - answeredAt)
    answeredAt = performance.now()
  }
  const load = setInterval(() => {
    const client = clients[puts.length % clients.length] as (typeof clients)[number]
    const put = call(client, '/etcdserverpb.KV/Put', putRequest('failover'))
    puts.push(put.then(answered, () => (failed += 1)))
  }, PUT_EVERY_MS)
  return async () => {
    clearInterval(load)
    await Promise.all(puts)
    for (const client of clients) client.close()
    return { pauseMs, failed }
  }
}

/**
 * Uses etcd's Go client, which load-balances across all members and retries only unsent requests.
 */
export function putByGoClient({ path }: GoProgram): StartPuts {
  return async (addresses) => {
    const args = [`--addresses=${addresses.join(',')}`, `--every=${PUT_EVERY_MS}ms`]
    const child = spawn(path, args, { stdio: ['pipe', 'pipe', 'inherit'] })
    const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
    const nextLine = async (): Promise<string> => {
      const line = await lines.next()
      if (line.done === true) throw new Error(`${path} has ended without a result`)
      return line.value
    }
    await nextLine()
    return async () => {
      child.stdin.end()
      return JSON.parse(await nextLine()) as Outage
    }
  }
}
