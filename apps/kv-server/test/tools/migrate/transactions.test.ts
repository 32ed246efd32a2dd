import { startServer } from '@coracle/etcd-api'
import { type Event, Event_EventType } from '@coracle/etcd-protocol/wire'
import { scaled } from '@coracle/tooling-vitest/long'
import { expect, test } from 'vitest'
import { buildChain } from '../../../src/tools/migrate/live/transactions.ts'

function permutations<Item>(items: readonly Item[]): Item[][] {
  if (items.length === 0) return [[]]
  return items.flatMap((item, at) =>
    permutations(items.toSpliced(at, 1)).map((rest) => [item, ...rest]),
  )
}

/** In these histories, `+a` puts key `a` and `-a` deletes it. Keys `x` and `y` already exist. */
const HISTORIES = [
  ['+a -a +b -b', 2],
  ['-x +x -x +a', 3],
  ['+a +b +a +c', 4],
  ['-x -y +x +a', 4],
] as const

test.each(HISTORIES.slice(0, scaled(2, Infinity)))(
  'pipelined transactions never apply out of order (history: %s, transactions: %i)',
  async (history, length) => {
    await using server = await startServer()
    const { client } = server
    for (const order of permutations(Array.from({ length }, (_, at) => at))) {
      await client.delete({ prefix: '' })
      const { revision } = await client.txn({
        success: ['x', 'y'].map((put) => ({ put, value: '' })),
      })
      const chain = buildChain(
        history.split(' ').map(([sign, key = ''], at) => {
          const type = sign === '+' ? Event_EventType.PUT : Event_EventType.DELETE
          return {
            number: revision + 1 + at,
            events: [{ type, kv: { key: Buffer.from(key) } } as unknown as Event],
            bytes: 0,
          }
        }),
      )
      expect(chain).toHaveLength(length)
      let next = 0
      for (const at of order) {
        const { succeeded } = await client.raw.call('etcdserverpb.KV/Txn', chain[at])
        expect(succeeded).toBe(at === next)
        if (succeeded) next += 1
      }
    }
  },
)
