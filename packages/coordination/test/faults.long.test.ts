/** Tests locks under member failures, network faults, compaction and auth token invalidation. */
import { ClientError, type EtcdClient } from '@coracle/etcd-client'
import { type Fault, TARGETS } from '@coracle/test-fixtures/targets'
import { eventually, until } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { coordination, type Grant, LockLostError } from '../src/index.ts'

const ROOT = { name: 'root', password: 'secret' }

function tolerate(error: unknown): undefined {
  if (!(error instanceof ClientError || error instanceof LockLostError)) throw error
}

/**
 * Creates a fault that stalls a watch on the same connection as the lock requests. The watch's
 * events are never read, so they fill the 16 MiB flow-control window.
 */
function backlog(writer: EtcdClient, reader: EtcdClient): Fault {
  return {
    name: 'a watch has a backlog of 24 MB in values of 1.5 MB',
    async inject() {
      const batches = reader.watchBatches('big', { timeoutMs: Infinity })[Symbol.asyncIterator]()
      await batches.next()
      const put = () => writer.put('big', Buffer.alloc(1_500_000)).catch(tolerate)
      for (let written = 0; written < 16;) if (await put()) written += 1
      return async () => void (await batches.return?.())
    },
  }
}

/**
 * Retries a write. On a busy machine, a leader election can make a write fail with an unknown
 * outcome.
 */
function retryWrite(write: () => Promise<void>): Promise<void> {
  return eventually(() =>
    write().catch((error: Error) => {
      if (!error.message.includes('already exists')) throw error
    }),
  )
}

/**
 * Creates a fault that enables authentication and then invalidates all auth tokens. It must run
 * last, because the other faults send unauthenticated requests.
 */
function invalidateTokens(admin: EtcdClient): Fault {
  return {
    name: 'auth tokens are invalidated',
    async inject() {
      await retryWrite(() => admin.users.add(ROOT))
      await retryWrite(() => admin.roles.add('root'))
      await retryWrite(() => admin.users.grantRole({ user: ROOT.name, role: 'root' }))
      await retryWrite(() => admin.auth.enable())
      return () => retryWrite(() => admin.users.changePassword(ROOT))
    },
  }
}

test.for(TARGETS)(
  '$name: fencing tokens increase monotonically under faults',
  { timeout: 180_000 },
  async (target, { skip }) => {
    skip(!target.canRun)
    await using cluster = await target.start(3)
    const writes: { readonly token: number; readonly before: number }[] = []
    /** Start and end times of the successful critical sections. */
    const spans: (readonly [number, number])[] = []
    const stop = new AbortController()

    async function work(etcd: EtcdClient): Promise<void> {
      const { lock } = coordination(etcd, { ttl: 4, onError: ({ cause }) => tolerate(cause) })
      const write = async ({ token, held }: Grant) => {
        const beganAt = performance.now()
        const success = [{ get: 'token' }, { put: 'token', value: String(token) }]
        const { succeeded, results, revision } = await etcd.txn({ compare: [held], success })
        if (succeeded) writes.push({ token, before: Number(results[0]?.[0]?.text ?? 0) })
        if (writes.length % 4 === 0) await etcd.compact(revision)
        return [beganAt, performance.now()] as const
      }
      while (!stop.signal.aborted) await lock('a', write).then((span) => spans.push(span), tolerate)
    }

    const clients = [1, 2, 3].map(() => cluster.connect({ user: ROOT, timeoutMs: 1_500 }))
    const working = Promise.all(clients.map(work))
    const progress = (when: string): Promise<unknown> => {
      const wanted = spans.length + 4
      return Promise.race([
        working,
        until(`the lock is passed on ${when}`, async () => spans.length >= wanted || null),
      ])
    }
    try {
      await progress('at first')
      for (const { name, inject } of [
        ...cluster.faults,
        backlog(cluster.connect(), clients[0]!),
        invalidateTokens(cluster.connect({ user: ROOT })),
      ]) {
        const heal = await inject()
        await progress(`while ${name}`)
        await heal()
        await progress(`after ${name}`)
      }
    } finally {
      stop.abort()
      await working
    }

    expect(writes.length).toBeGreaterThanOrEqual(spans.length)
    expect(writes.filter(({ token, before }) => token <= before)).toEqual([])
    const times = spans.toSorted(([a], [b]) => a - b).flat()
    expect(times).toEqual(times.toSorted((a, b) => a - b))
  },
)
