/** Tests disk failures and connections that use the wrong protocol. */
import { once } from 'node:events'
import { connect } from 'node:net'
import { concurrently } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { expectAllHold, startCluster, type TestMember } from '../../support/members.ts'

test('a member exits with an error on a disk write failure, without losing acknowledged writes', async () => {
  // Limit the file size to 2 MiB.
  const through = ['/bin/sh', '-c', 'ulimit -f 4096; exec "$@"', 'sh']
  await using cluster = await startCluster({ size: 1, options: () => ({ through }) })
  const [member] = cluster.members as [TestMember]
  const acknowledged = new Map<string, string>()
  const value = 'x'.repeat(1_000)
  let refused = 0
  await concurrently(2_000, 20, async (i) => {
    if (refused > 0) return
    try {
      await member.client.put(`key/${i}`, `${i} ${value}`)
      acknowledged.set(`key/${i}`, `${i} ${value}`)
    } catch {
      refused += 1
    }
  })
  expect(refused).toBeGreaterThan(0)
  expect(acknowledged.size).toBeGreaterThan(100)
  const { code, why } = await member.process.exited
  expect(code).toBe(1)
  expect(why).toContain(`data directory ${member.plan.dataDir}`)
  expect(why).toMatch(/File too large|EFBIG/)
  await member.restart()
  await expectAllHold([member], 'key/', acknowledged)
})

test('rejects an invalid protocol on the peer port without affecting other connections', async () => {
  await using cluster = await startCluster({ size: 1 })
  const [member] = cluster.members as [TestMember]
  const before = await member.client.status()
  for (const greeting of ['GET / HTTP/1.1\r\nHost: x\r\n\r\n', '\0'.repeat(4_096)]) {
    const socket = connect(member.plan.peerPort, '127.0.0.1')
    // Resume the socket, because a paused socket does not detect that the peer closed it.
    socket.on('error', () => {}).resume()
    socket.write(greeting)
    await once(socket, 'close')
  }
  await member.logged(({ level, msg }) => level === 'warn' && msg === 'connection refused')
  await member.client.put('a', 'b')
  expect(await member.client.status()).toMatchObject({
    raftTerm: before.raftTerm,
    leader: before.leader,
  })
})

test('rejects an invalid protocol on the client port without affecting other connections', async () => {
  await using cluster = await startCluster({ size: 1 })
  const [member] = cluster.members as [TestMember]
  for (const greeting of [
    'nonsense\r\n\r\n',
    'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n' + '\xff'.repeat(64),
  ]) {
    const socket = connect(member.plan.clientPort, '127.0.0.1')
    socket.on('error', () => {}).on('data', () => {})
    socket.write(greeting, 'latin1')
    socket.end()
    await once(socket, 'close')
  }
  await member.client.put('a', 'b')
})
