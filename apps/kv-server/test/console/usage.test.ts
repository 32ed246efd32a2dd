import { ClientError, Code, type EtcdClient } from '@coracle/etcd-client'
import { expect, test } from 'vitest'
import { usage } from '../../src/console/operations/usage.ts'

const MIB = 1 << 20

/**
 * Creates a fake etcd client that serves `count` six-byte keys and records the requested page
 * sizes.
 */
function etcdWith(count: number, value: Uint8Array) {
  const all = Array.from({ length: count }, (_, i) => ({
    key: Buffer.from(`k/${1_000 + i}`),
    value,
  }))
  const pages: number[] = []
  const revisions = new Set<number>()
  const etcd = {
    raw: { call: () => Promise.reject(new ClientError({ code: Code.UNIMPLEMENTED, message: '' })) },
    async range({ from }: { from: Uint8Array }, { limit = 0, revision = 0 }) {
      const rest = all.filter(({ key }) => key.compare(from) >= 0)
      revisions.add(revision)
      pages.push(Math.min(limit, rest.length))
      return { pairs: rest.slice(0, limit), more: rest.length > limit, revision: 6 + pages.length }
    },
  }
  return { etcd: etcd as unknown as EtcdClient, pages, revisions }
}

test.each([
  { count: 300, bytes: MIB, largestPage: 16 },
  { count: 5_000, bytes: 10, largestPage: 1_000 },
])(
  'limits the page size to $largestPage keys for $bytes-byte values',
  async ({ count, bytes, largestPage }) => {
    const { etcd, pages, revisions } = etcdWith(count, new Uint8Array(bytes))
    const { total } = await usage({ prefix: 'k/', mayReadValues: true }, { etcd, options: {} })
    expect(total).toMatchObject({ keys: count, liveBytes: count * (6 + bytes) })
    expect(Math.max(...pages)).toBe(largestPage)
    expect([...revisions]).toEqual([0, 7])
  },
)
