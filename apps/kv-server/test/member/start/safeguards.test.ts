/** Tests the startup safeguards that the server simulation does not reach. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { kvStateMachine } from '@coracle/kv-state-machine'
import {
  type Environment,
  type RaftNode,
  systemEnvironment,
  type Transport,
  type TransportHandlers,
} from '@coracle/raft-core'
import { memoryStorage } from '@coracle/storage-memory'
import { memoryNetwork } from '@coracle/transport-memory'
import { expect, onTestFinished, test, vi } from 'vitest'
import { resolveConfig, type ServerConfig } from '../../../src/member/config/config.ts'
import type { Files } from '../../../src/member/data-dir/files.ts'
import * as identity from '../../../src/member/data-dir/identity.ts'
import { writeRestored } from '../../../src/member/data-dir/restored.ts'
import { parseCommandLine } from '../../../src/member/flags/parse.ts'
import { findNewAddress } from '../../../src/member/peers/address-change.ts'
import { toInitialMembership } from '../../../src/member/peers/addresses.ts'
import { autoJoin } from '../../../src/member/peers/auto-join.ts'
import { BootstrapGate } from '../../../src/member/peers/bootstrap-gate.ts'
import { bootstrapOrJoin } from '../../../src/member/peers/joining.ts'
import { checkOrigin } from '../../../src/member/peers/origin.ts'
import type { ClusterView } from '../../../src/member/peers/protocol.ts'
import { startFirst } from '../../../src/member/start/first-start.ts'
import { startServer } from '../../../src/member/start/server.ts'
import { startupContext } from '../../support/startup.ts'

const [A, B] = ['http://localhost:2380', 'http://b:2380']
const INITIAL_CLUSTER = `a=${A},b=${B}`

const WITHOUT_DELAYS: Environment = {
  ...systemEnvironment(),
  after(_ms, callback) {
    const timer = setImmediate(callback)
    return () => clearImmediate(timer)
  },
}

function configure(...flags: string[]): ServerConfig {
  const common = ['--name=a', '--data-dir=/data', `--initial-cluster=${INITIAL_CLUSTER}`]
  const line = parseCommandLine([...common, ...flags], {})
  if (line.type !== 'run') throw new Error(line.type)
  return resolveConfig(line.settings)
}

function memoryFiles(): Files {
  const texts = new Map<string, string>()
  return {
    exists: (path) => texts.has(path),
    read: (path) => Buffer.from(texts.get(path) ?? ''),
    replace: async (path, text) => void texts.set(path, text),
    remove: async (path) => void texts.delete(path),
    async empty() {},
  }
}

/** A context in which only `B` responds, with a cluster of itself and `others`. */
function contextWith(others: ClusterView['members'] = []) {
  const b = { id: 'b', name: 'b', peerUrls: [B], clientUrls: [B], isLearner: false }
  const view: ClusterView = { format: 1, clusterId: '1', members: [b, ...others], removed: [] }
  return startupContext({
    environment: WITHOUT_DELAYS,
    files: memoryFiles(),
    peerClient: {
      fetchView: async ([url]) => (url === B ? view : Promise.reject(new Error('refused'))),
      forward: vi.fn(async () => null),
    },
  })
}

const UNSTARTED_A = { id: 'a1', name: '', peerUrls: [A], clientUrls: [], isLearner: false }

/** A node with an empty log and no leader, which stops after it has been polled 20 times. */
function waitingNode({ member, initialMembers }: ServerConfig): RaftNode {
  const membership = toInitialMembership(initialMembers)
  const indexes = { snapshotIndex: 0, durableIndex: 1, lastIndex: 1 }
  const stop = new AbortController()
  let polls = 0
  const status = () => {
    if (++polls === 20) stop.abort()
    return { id: member.nodeId, leader: null, membership, ...indexes }
  }
  return { status, stopped: once(stop.signal, 'abort').then(() => null) } as RaftNode
}

test('the bootstrap check rejects a snapshot from a peer that it has not queried', async () => {
  const start = vi.fn<Transport['start']>(async () => {})
  const onSnapshot = vi.fn<TransportHandlers['onSnapshot']>()
  const gate = new BootstrapGate(configure(), contextWith())
  await gate.wrap({ start } as unknown as Transport).start({ onSnapshot } as never)
  const received = start.mock.calls[0]![0].onSnapshot({ from: 'b' } as never, vi.fn())
  await expect(received).rejects.toThrow('has not finished its bootstrap check')
  expect(onSnapshot).not.toHaveBeenCalled()
})

test.each([
  ['an initial member', true],
  ['a joining member', false],
])(
  '%s votes in an existing cluster only after a possible witness responds',
  async (_, isInitial) => {
    const C = 'http://c:2380'
    const config = configure(`--initial-cluster=${INITIAL_CLUSTER},c=${C}`)
    const members = config.initialMembers.map(({ nodeId: id, peerUrls }) => ({
      ...UNSTARTED_A,
      id,
      peerUrls,
    }))
    const view: ClusterView = {
      format: 1,
      clusterId: config.clusterId.toString(16),
      members,
      removed: [],
    }
    const from = members.find(({ peerUrls }) => peerUrls[0] === B)!.id
    const [context, stop, onMessage] = [contextWith(), new AbortController(), vi.fn()]
    let refusals = 0
    let isWitnessUp = false
    context.peerClient.fetchView = async ([url]) => {
      if (url === B || isWitnessUp) return view
      refusals += 1
      throw new Error('refused')
    }
    const start = vi.fn<Transport['start']>(async () => {})
    const gate = new BootstrapGate(config, context)
    await gate.wrap({ start } as unknown as Transport).start({ onMessage } as never)
    const membership = toInitialMembership(isInitial ? config.initialMembers : [])
    const status = () => ({ id: config.member.nodeId, membership, durableIndex: 0, lastIndex: 0 })
    const running = gate.run({ status, stopped: once(stop.signal, 'abort') } as never)
    onTestFinished(() => stop.abort())

    const request = { type: 'request-vote', from, address: B, clusterId: 7 }
    start.mock.calls[0]![0].onMessage(request as never)
    await expect.poll(() => refusals).toBeGreaterThan(2)
    expect(onMessage).not.toHaveBeenCalled()
    isWitnessUp = true
    await expect.poll(() => onMessage.mock.calls).toEqual([[request]])
    stop.abort()
    expect(await running).toBeNull()
  },
)

test("the bootstrap check fails if it cannot save a peer's report of a cluster", async () => {
  const [config, context] = [configure(), contextWith()]
  context.files.replace = () => Promise.reject(new Error('EIO'))
  const failure = await new BootstrapGate(config, context).run(waitingNode(config))
  expect(failure?.message).toMatch(/the bootstrap check failed.*EIO/)
})

test("a member does not bootstrap if its peers' saved reports are corrupted", async () => {
  const [config, context] = [configure(), contextWith()]
  await context.files.replace(join(config.dataDir, '.peers.json'), '{"views":')
  await expect(bootstrapOrJoin(config, context)).rejects.toThrow('.peers.json is corrupted')
})

test('--auto-join takes the ID of a voter that was added but never started', async () => {
  const context = contextWith([UNSTARTED_A])
  expect((await autoJoin(configure('--auto-join'), context)).member.nodeId).toBe('a1')
  expect(context.peerClient.forward).not.toHaveBeenCalled()
})

test('a restored member exits because of a peer with other data only if that peer lists it', async () => {
  const config = { ...configure(), origin: 'snapshot 1', isExempt: () => false }
  const check = (others: ClusterView['members']) =>
    checkOrigin(waitingNode(config), { ...config, ...contextWith(others) })
  await expect(check([])).resolves.toBeUndefined()
  await expect(check([UNSTARTED_A])).rejects.toThrow('restore all members from the same file')
})

test('two members cannot initialize the same data directory', async () => {
  const files = memoryFiles()
  await identity.recordIdentity(configure(), files)
  await expect(identity.recordIdentity(configure(), files)).rejects.toThrow('just initialized')
})

test('a removed member can neither restart nor force a new cluster', async () => {
  const [config, files] = [configure(), memoryFiles()]
  await identity.recordIdentity(config, files)
  await identity.recordRemoval(config, files)
  await expect(identity.loadIdentity(config, files)).rejects.toThrow(identity.RemovedError)
  await expect(identity.loadIdentity(configure('--force-new-cluster'), files)).rejects.toThrow(
    'cannot force a new cluster',
  )
})

test('a member does not start on a directory that was restored for another member', async () => {
  const [config, context] = [configure(), contextWith()]
  const beginning = {
    name: 'b',
    'initial-cluster': INITIAL_CLUSTER,
    'initial-cluster-token': 'token',
    'initial-advertise-peer-urls': B,
  }
  const restored = { beginning, state: '', origin: 'snapshot 1', isWhole: true }
  await writeRestored(config.dataDir, restored, context.files)
  await expect(startFirst(config, context)).rejects.toThrow('was restored for member b')
})

test('a member does not start if the record of its restore is corrupted', async () => {
  const [config, context] = [configure(), contextWith()]
  await context.files.replace(join(config.dataDir, 'restored.json'), '{')
  await expect(startFirst(config, context)).rejects.toThrow('restored.json is corrupted')
})

test('a restart without --initial-advertise-peer-urls keeps the stored address', () => {
  expect(findNewAddress(configure(), { peerUrls: [B] })).toBeNull()
  expect(findNewAddress({ advertisePeerUrls: ['http://c:2380'] }, { peerUrls: [B] })).toBe(
    'http://c:2380',
  )
})

test('--initial-corrupt-check keeps a member from serving if a peer has another hash', async () => {
  const own = await kvStateMachine().cooperative(systemEnvironment()).hashKv(0)
  if (own.type === 'failure') throw new Error(own.code)
  const other = { hash: own.hash === 1 ? 2 : 1, compactRevision: own.compactRevision, revision: 1 }
  const peer = createServer((_request, response) => response.end(JSON.stringify(other)))
  onTestFinished(() => void peer.close())
  await once(peer.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${(peer.address() as AddressInfo).port}`
  const config = configure('--initial-corrupt-check', `--initial-cluster=a=${A},b=${url}`)
  await using transport = memoryNetwork().transport(config.member.nodeId)
  const parts = { storage: memoryStorage(), transport, log: startupContext().log }
  await expect(startServer(config, parts)).rejects.toThrow('found data inconsistency with peers')
})
