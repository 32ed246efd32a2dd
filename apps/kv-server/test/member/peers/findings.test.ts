/** Tests the report produced by a hash comparison. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { kvStateMachine } from '@coracle/kv-state-machine'
import type { Peer } from '@coracle/raft-core'
import { expect, onTestFinished, test } from 'vitest'
import { compareWith, formatFindings } from '../../../src/member/peers/corruption.ts'

/** Starts a fake peer. If `answer` is null, it closes the connection without responding. */
async function startPeer(id: string, answer: object | null): Promise<Peer> {
  const server = createServer((request, response) =>
    answer === null ? request.destroy() : response.end(JSON.stringify(answer)),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  return { id, address: `http://127.0.0.1:${(server.address() as AddressInfo).port}` }
}

test("the corruption report lists the revision, each member's KV hash and the peers that returned no hash", async () => {
  const peers = await Promise.all([
    startPeer('b', { hash: 7, revision: 1, compactRevision: -1 }),
    startPeer('c', null),
    startPeer('d', { hash: 8, revision: 1, compactRevision: 1 }),
  ])
  const findings = await compareWith('a', peers, {
    stateMachine: kvStateMachine(),
    clusterId: '1',
    tls: null,
  })
  expect(formatFindings(findings!)).toMatch(
    /^at revision 1, a has hash \d+, b has hash 7; no response from c; no comparable hash from d$/,
  )
})
