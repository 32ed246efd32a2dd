/** Tests for transports that support several addresses per peer. */
import { check, checkEqual, joined, seededBytes } from './check.ts'
import {
  eventually,
  rejection,
  settled,
  type Cluster,
  type Member,
  type ClusterTest,
} from './transport-cluster.ts'
import { collect, each, neverAborted, snapshotMessage } from './transport-streams.ts'

export function addressTests(test: ClusterTest, vacantAddress: () => Promise<string>): void {
  test("falls back to a peer's second address if the first address fails", async (cluster) => {
    await startSender(cluster, 'b', [await vacantAddress(), cluster.address('b')])
    await cluster.reached('d', 'b')
  })

  test("a snapshot transfer falls back to the peer's second address", async (cluster) => {
    const d = await startSender(cluster, 'b', [await vacantAddress(), cluster.address('b')])
    const received = collect(cluster.b)
    checkEqual(await sendSnapshot(d), 1, 'the number of open calls')
    checkEqual(joined(received.chunks), SNAPSHOT, 'the snapshot')
  })

  test('skips a malformed peer address', async (cluster) => {
    const addresses = [await vacantAddress(), 'no address', cluster.address('b')]
    const d = await startSender(cluster, 'b', addresses)
    const received = collect(cluster.b)
    await sendSnapshot(d)
    checkEqual(joined(received.chunks), SNAPSHOT, 'the snapshot')
    await cluster.reached('d', 'b')
  })

  test('skips a peer address that belongs to a different node', async (cluster) => {
    const { b, c } = cluster
    const d = await startSender(cluster, 'b', [cluster.address('c'), cluster.address('b')])
    await cluster.reached('d', 'b')
    d.count('b', 1, 10)
    await eventually('b receives all messages', () => b.rounds('d').length === 10)
    const received = collect(b)
    const misdelivered = collect(c)
    await sendSnapshot(d)
    checkEqual(joined(received.chunks), SNAPSHOT, 'the snapshot')
    check(misdelivered.message === null, 'the snapshot was offered to c')
    check(c.received.length === 0 && !c.lastProbes.has('d'), 'c received a message addressed to b')
  })

  test("a snapshot transfer fails if none of the peer's addresses work", async (cluster) => {
    const d = await startSender(cluster, 'b', [await vacantAddress(), cluster.address('c')])
    await rejection('sending to an unreachable peer', sendSnapshot(d))
  })

  test("retries all of a peer's addresses after a disconnect", async (cluster) => {
    const vacant = await vacantAddress()
    await startSender(cluster, 'b', [vacant, cluster.address('b')])
    await cluster.reached('d', 'b')
    await cluster.b.transport[Symbol.asyncDispose]()
    await cluster.start('b', vacant)
    await cluster.reached('d', 'b')
  })

  test('accepts connections on every listen address', async (cluster) => {
    const first = await vacantAddress()
    await cluster.c.transport[Symbol.asyncDispose]()
    const second = cluster.address('c')
    await cluster.start('d', join([first, second]))
    checkEqual(cluster.address('d'), join([first, second]), 'the listen addresses')
    cluster.a.transport.setPeers([{ id: 'd', address: first }])
    cluster.b.transport.setPeers([{ id: 'd', address: second }])
    await cluster.reached('a', 'd')
    await cluster.reached('b', 'd')
  })

  test('start() releases all listen addresses if one of them is in use', async (cluster) => {
    const vacant = await vacantAddress()
    const half = cluster.network.transport('d', join([vacant, cluster.address('c')]))
    await rejection('starting with an address that is in use', half.start(NOOP_HANDLERS))
    await cluster.start('d', vacant)
    await half[Symbol.asyncDispose]()
    cluster.a.transport.setPeers(cluster.peers())
    await cluster.reached('a', 'd')
  })
}

const SNAPSHOT = seededBytes(1_000, 1)

const NOOP_HANDLERS = {
  onMessage: (): void => {},
  onSnapshot: (): Promise<void> => Promise.resolve(),
  onUnreachable: (): void => {},
}

function join(addresses: readonly string[]): string {
  return addresses.join(',')
}

/** Starts node d and configures it to reach `peer` through `addresses` only. */
async function startSender(
  cluster: Cluster,
  peer: string,
  addresses: readonly string[],
): Promise<Member> {
  const caller = await cluster.start('d')
  caller.transport.setPeers([{ id: peer, address: join(addresses) }])
  return caller
}

/** Sends a snapshot to node b, and returns how many times the transport opened the snapshot. */
async function sendSnapshot({ id, transport }: Member): Promise<number> {
  let opened = 0
  const open = async () => {
    opened += 1
    return { offset: 0, chunks: each([SNAPSHOT]) }
  }
  await settled(
    'sending',
    transport.sendSnapshot({ ...snapshotMessage(), from: id }, open, neverAborted()),
  )
  return opened
}
