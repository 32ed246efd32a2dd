/**
 * Inserts keys that never change again, and checks that none is lost. The registers would not show
 * the loss of an old write on all members, because they are read for only a few seconds.
 */
import { setTimeout } from 'node:timers/promises'
import { ClientError } from '@coracle/etcd-client'
import { type Report, Violation } from '../report.ts'
import { until } from '../until.ts'
import type { StoreCluster } from './cluster.ts'
import type { StoreMember } from './member.ts'

export interface InsertWorkload {
  run(signal: AbortSignal): Promise<void>
  /** Waits until this many more inserts are acknowledged. */
  waitFor(count: number): Promise<void>
  /** Waits until the member serves, and checks that it has every acknowledged insert. */
  expectAllOn(member: StoreMember): Promise<void>
}

const PAUSE_MS = 50

export function newInsertWorkload(cluster: StoreCluster, report: Report): InsertWorkload {
  const acknowledged: string[] = []
  return {
    async run(signal) {
      for (let number = 0; !signal.aborted; number++) {
        const [key, value] = [`inserted/${number}`, `${Math.random()}`]
        try {
          const { revision } = await cluster.anyClient().put(key, value)
          acknowledged.push(describe(key, value, revision))
          report.count('inserts acknowledged')
        } catch (error) {
          if (!(error instanceof ClientError)) throw error
        }
        await setTimeout(PAUSE_MS)
      }
    },
    async waitFor(count) {
      const total = acknowledged.length + count
      await until(`${total} inserts are acknowledged`, async () => acknowledged.length >= total)
    },
    async expectAllOn({ name, client }) {
      const expected = [...acknowledged]
      const pairs = await until(`${name} lists its keys`, async () => {
        report.signal.throwIfAborted()
        const { revision } = await client.put('compared', '')
        return client.call('list', [revision], 30_000)
      })
      const found = new Set(
        pairs.map((pair) => describe(pair.keyText, pair.text, pair.modRevision)),
      )
      const lost = expected.filter((insert) => !found.has(insert))
      if (lost.length > 0)
        throw new Violation(
          'no acknowledged write is lost',
          `${name} lacks ${lost.length} of ${expected.length} inserts, such as ${lost[0]}`,
        )
    },
  }
}

function describe(key: string, value: string, revision: number): string {
  return `${key} = ${value} at revision ${revision}`
}
