/** Tests requests with slow but successful responses. */
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { ClientError, Code, type EtcdClient } from '@coracle/etcd-client'
import { kvStateMachine } from '@coracle/kv-state-machine'
import type { RaftNode } from '@coracle/raft-core'
import { expect, onTestFinished, test, vi } from 'vitest'
import { renewals } from '../../../src/client/renewals.ts'
import { resolveConfig, type ServerConfig } from '../../../src/member/config/config.ts'
import { parseCommandLine } from '../../../src/member/flags/parse.ts'
import { compareWith } from '../../../src/member/peers/corruption.ts'
import { bootstrapOrJoin } from '../../../src/member/peers/joining.ts'
import type { ClusterView } from '../../../src/member/peers/protocol.ts'
import { defragmentState } from '../../../src/member/start/server.ts'
import { startupContext } from '../../support/startup.ts'

function configOf(...args: string[]): ServerConfig {
  const line = parseCommandLine(args, {})
  if (line.type !== 'run') throw new Error(line.type)
  return resolveConfig(line.settings)
}

/** Starts a fake peer that responds after a delay, and returns its URL. */
async function startPeer(delayMs: number, respond: () => object): Promise<string> {
  const server = createServer((_request, response) => {
    setTimeout(() => response.end(JSON.stringify(respond())), delayMs)
  })
  onTestFinished(() => void server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

test('a member that lost its data is rejected even over a high-latency link', async () => {
  const own = 'http://localhost:2380'
  const peer = await startPeer(1_100, (): ClusterView => ({
    format: 1,
    clusterId: '1',
    members: [
      { id: config.member.nodeId, name: 'a', peerUrls: [own], clientUrls: [own], isLearner: false },
    ],
    removed: [],
  }))
  const dataDir = await mkdtemp(join(tmpdir(), 'coracle-test-'))
  onTestFinished(() => rm(dataDir, { recursive: true }))
  const config = configOf('--name=a', `--initial-cluster=a=${own},b=${peer}`)
  await expect(bootstrapOrJoin({ ...config, dataDir }, startupContext())).rejects.toThrow(
    'has already been bootstrapped',
  )
})

test('the corruption check extends its peer timeout when hashing is slow', async () => {
  const address = await startPeer(5_100, () => ({ hash: 1, revision: 1, compactRevision: 0 }))
  vi.useFakeTimers({ toFake: ['performance'] })
  onTestFinished(() => void vi.useRealTimers())
  const comparison = { stateMachine: kvStateMachine(), clusterId: '1', tls: null }
  const findings = compareWith('a', [{ id: 'b', address }], comparison)
  vi.advanceTimersByTime(20_000)
  expect(await findings).toMatchObject({ silent: [] })
})

test('defragmentation waits for a commit that takes longer than an election timeout', async () => {
  const steps: string[] = []
  const node = {
    status: () => ({ leader: 'a' }),
    propose: async (_command: Uint8Array, options: { signal: AbortSignal }) =>
      steps.push(await sleep(100, 'commit', options)),
    snapshot: async () => steps.push('snapshot'),
  } as unknown as RaftNode
  await defragmentState({ async defragment() {} }, node, { ...configOf(), electionMs: 50 })
  expect(steps).toEqual(['commit', 'snapshot'])
})

test('lease keep-alive continues if each renewal takes 40 % of the TTL', async () => {
  vi.useFakeTimers({ toFake: ['performance'] })
  onTestFinished(() => void vi.useRealTimers())
  const renew: EtcdClient['leases']['renew'] = async (_id, { timeoutMs = Infinity } = {}) => {
    vi.advanceTimersByTime(Math.min(timeoutMs, 400))
    if (timeoutMs < 400) throw new ClientError({ code: Code.DEADLINE_EXCEEDED, message: 'late' })
    return 1
  }
  const ttls: number[] = []
  for await (const ttl of renewals({ leases: { renew } } as EtcdClient, 1n))
    if (ttls.push(ttl) === 3) break
  expect(ttls).toEqual([1, 1, 1])
})
