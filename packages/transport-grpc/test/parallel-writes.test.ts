import { bootstrapMembership, startNode, type Storage, wrapStorage } from '@coracle/raft-core'
import { memoryStorage } from '@coracle/storage-memory'
import {
  extendElectionTimeout,
  freeAddresses,
  REAL_TICKS,
  startWatchingProxy,
  until,
} from '@coracle/tooling-test-support'
import { tcpTransport } from '@coracle/transport-tcp'
import { expect, onTestFinished, test } from 'vitest'
import { grpcTransport } from '../src/index.ts'

const MARKER = 'the watched command'

/** A storage that writes synchronously, as `fileStorage` does. Calls `onMarker` during the write. */
function blockingStorage(onMarker: () => void): Storage {
  const storage = memoryStorage()
  return wrapStorage(storage, {
    append(batch) {
      if (batch.entries.some(({ data }) => Buffer.from(data).includes(MARKER))) onMarker()
      storage.append(batch).catch((error: unknown) => expect.soft(error).toBeUndefined())
      return undefined
    },
  })
}

function disposedLater<Resource extends AsyncDisposable>(resource: Resource): Resource {
  onTestFinished(() => resource[Symbol.asyncDispose]())
  return resource
}

test.each([
  ['gRPC', grpcTransport],
  ['TCP', tcpTransport],
])('over %s, a leader sends an entry before its own disk write blocks it', async (_name, open) => {
  const addresses = await freeAddresses(2)
  const proxies = await Promise.all(addresses.map((each) => startWatchingProxy(each, MARKER)))
  const peers = proxies.map((proxy, at) => ({
    id: `n${at}`,
    address: disposedLater(proxy).address,
  }))
  const wasSent: boolean[] = []
  const nodes = await Promise.all(
    peers.map(async ({ id }, at) => {
      const listen = { host: '127.0.0.1', port: Number(addresses[at]!.split(':').at(-1)) }
      const storage = blockingStorage(() => {
        if (wasSent.length === 0) wasSent.push(proxies[1 - at]!.blockUntilSeen())
      })
      const node = await startNode({
        ...REAL_TICKS,
        id,
        membership: bootstrapMembership(peers),
        storage,
        transport: disposedLater(open({ id, cluster: 'test', listen })),
        stateMachine: {
          durableIndex: 0,
          apply: (commands) => commands.map(() => null),
          async *snapshot() {},
          async restore() {},
        },
      })
      return disposedLater(node)
    }),
  )
  // Until an entry is acknowledged, the leader may hold back later ones.
  await until(() => nodes.every((node) => node.status().appliedIndex > 1))
  await Promise.all(nodes.map(extendElectionTimeout))
  const leader = await until(() => nodes.find((node) => node.status().role === 'leader') ?? null)
  await leader.propose(new Uint8Array(0))
  await leader.propose(new TextEncoder().encode(MARKER))
  expect(wasSent).toEqual([true])
})
