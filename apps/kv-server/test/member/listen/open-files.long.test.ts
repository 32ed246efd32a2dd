/** Tests the client and peer connection limits derived from the file descriptor limit. */
import { once } from 'node:events'
import { connect } from 'node:net'
import { until } from '@coracle/tooling-test-support'
import { expect, onTestFinished, test } from 'vitest'
import { OperatorError } from '../../../src/base/operator-error.ts'
import { connectionLimits } from '../../../src/member/listen/connection-limits.ts'
import { directClient } from '../../support/direct-client.ts'
import { createCluster, type TestMember } from '../../support/members.ts'

const PEERS = [{ host: '127.0.0.1', port: 1, isSecure: false }]

test('the client connection limit excludes the reserved file descriptors', () => {
  const limitsOf = (limit: number) => connectionLimits({ listenPeers: PEERS }, limit)
  expect(limitsOf(1_024)).toEqual({ clients: 656, peersPerAddress: 218 })
  expect(limitsOf(65_536)).toEqual({ clients: 64_874, peersPerAddress: 512 })
  expect(limitsOf(Infinity)).toEqual({ clients: Infinity, peersPerAddress: 512 })
  expect(() => limitsOf(150)).toThrow(OperatorError)
})

test('a member keeps writing when client connections exceed the file descriptor limit', async () => {
  const through = ['sh', '-c', 'ulimit -n 256 && exec "$@"', 'sh']
  await using cluster = await createCluster({ size: 1, options: () => ({ through }) })
  const [member] = cluster.members as [TestMember]
  await member.ready()
  await member.client.put('before', 'x')
  const port = member.plan.clientPort
  const crowd = Array.from({ length: 400 }, () => connect(port, '127.0.0.1').on('error', () => {}))
  onTestFinished(() => crowd.forEach((socket) => socket.destroy()))
  for (const socket of crowd) socket.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0')
  await Promise.all(crowd.map((socket) => once(socket, 'connect')))
  // Write enough data to make the storage open several new files.
  const value = 'x'.repeat(1 << 20)
  for (let at = 0; at < 24; at += 1) await member.client.put(`large/${at % 4}`, value)
  await member.logged(({ msg }) => msg.includes('rejected client connections'))

  for (const socket of crowd) socket.destroy()
  await using late = directClient(member.address)
  await until('there is room again', () => late.put('after', 'x').catch(() => null))
})
