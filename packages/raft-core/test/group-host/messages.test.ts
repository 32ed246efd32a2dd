/** Tests how a host treats the Raft messages of a scripted peer. */
import { describe, expect, test } from 'vitest'
import type { GroupOptions } from '../../src/group-host/index.ts'
import type { Heartbeat } from '../../src/messages.ts'
import { Kind } from '../../src/shared-transport/packets.ts'
import { pass, until } from '../shared-transport/network.ts'
import { FIXED, Hosts, startRoom } from './hosts.ts'
import { peersOf, running, view } from './reports.ts'
import { type Options, ScriptedPeer, startMember, startScripted } from './scripted-peer.ts'

/** A leader's commit index is capped at what the receiver has acknowledged. */
const heartbeat = (commitIndex: number, fields: Partial<Heartbeat> = {}): Heartbeat => ({
  type: 'heartbeat',
  from: 'b',
  to: 'a',
  address: 'b',
  term: 9,
  round: 1,
  commitIndex,
  ...fields,
})
const FAILING = { start: () => Promise.reject(new Error('too many open files')) }

describe('a heartbeat for a replica that is not running', () => {
  test('creates it only if the report of the sender names it', async () => {
    const { a, b } = await startScripted()
    await b.send(heartbeat(0))
    expect(a.list()).toEqual([])
    b.report = running(view('a~1 b'))
    await b.send(heartbeat(0), 1)
    expect(a.list()).toEqual(['room'])
  })

  test.each([
    { generation: 1, allowRollback: false, error: { code: 'WRONG_STORAGE' } },
    { generation: 1, allowRollback: true, error: null },
    { generation: 0, allowRollback: false, error: null },
  ])(
    'stops the host only if it proves that a replica was lost: %o',
    async ({ generation, allowRollback, error }) => {
      const { a, b } = await startScripted({ allowRollback })
      await b.tell(running(view('b', { learners: ['a'] })))
      await b.tell(running(view('b'), { removed: ['a'] }))
      await b.send(heartbeat(3), generation)
      await a.close()
      expect(await a.stopped).toEqual(error && expect.objectContaining(error))
    },
  )

  test('stops a host that has only an earlier generation of the replica', async () => {
    const { a, b } = await startMember('a')
    await b.send(heartbeat(3), 1)
    await a.close()
    expect((await a.stopped)?.message).toContain('but it has no replica')
  })

  test('neither restarts a failed replica early, nor causes an exchange', async () => {
    const { hosts, b } = await startMember('abc', FAILING)
    await b.send(heartbeat(3))
    await b.send(Kind.wanted)
    expect([hosts.warnings.length, b.received]).toEqual([1, []])
  })
})

test.each([
  { kind: Kind.wanted, generation: 0, unloaded: 0 },
  { kind: Kind.hello, generation: 0, unloaded: 0 },
  { kind: Kind.wanted, generation: 1, unloaded: 1 },
])('a peer loads only the generation that it needs: %o', async ({ kind, generation, unloaded }) => {
  const { a, b } = await startMember('a', { unloadAfterMs: 1_000 })
  await until(() => a.status().unloaded === 1)
  await b.send(kind, generation)
  expect(a.status()).toMatchObject({ groups: 1, unloaded })
})

test.each([
  ['starts for a peer that is waiting for it', Kind.hello, ['busy', 'room']],
  ['stays queued after an inquiry', Kind.inquire, ['busy']],
])('while the background slots are full, a replica %s', async (_, kind, expected) => {
  const hosts = new Hosts(['a', 'b'])
  const b = new ScriptedPeer(hosts, 'b')
  await b.started
  const started: string[] = []
  const a = await hosts.start('a', {
    unloadAfterMs: 1_000,
    maxPacedGroups: 1,
    async start(options, name) {
      started.push(name)
      // A slow start occupies the only background slot.
      if (name === 'busy') await pass(500)
      return await startRoom(options, name)
    },
  })
  for (const name of ['busy', 'room']) await a.create(name, ['a'])
  await until(() => a.status().unloaded === 2)
  started.length = 0
  await b.send(Kind.inquire, 0, 'busy')
  await b.send(kind)
  await pass(100)
  expect(started).toEqual(expected)
})

describe('a process without a host', () => {
  async function startMixed() {
    const hosts = new Hosts(['a', 'b'])
    const b = new ScriptedPeer(hosts, 'b', false)
    await b.started
    const a = await hosts.start('a')
    await until(() => a.status().peers[0]?.state === 'up')
    return { a, b }
  }

  test('cannot make a host create a replica', async () => {
    const { a, b } = await startMixed()
    await b.send(heartbeat(0))
    await pass(10_000)
    expect(a.list()).toEqual([])
  })

  test.each([{}, FIXED])('cannot be a member of a new group (%o)', async (options) => {
    const { a } = await startMixed()
    await expect(a.create('room', ['a', 'b'], options)).rejects.toThrow('b runs no group host')
    expect(a.list()).toEqual([])
  })
})

test.each<[string, Partial<Heartbeat>, boolean]>([
  ['its own initial voters', { clusterId: 7, initialVoters: ['a', 'b', 'c'] }, true],
  ['other initial voters', { clusterId: 7, initialVoters: ['a', 'b'] }, false],
  ['an unknown cluster', { clusterId: 7 }, false],
  ['no identity', {}, true],
])(
  'a new replica that hears of %s follows only the leader of its own group',
  async (_, fields, isFollowed) => {
    const { a, b } = await startScripted()
    const { node } = await a.create('room', ['a', 'b', 'c'])
    b.received.length = 0
    await b.send(heartbeat(0, fields))
    expect([node.status().term === 9, b.received.length]).toEqual([isFollowed, isFollowed ? 0 : 1])
  },
)

test.each([1, 2])(
  'an added replica of cluster 1 follows only its own leader (cluster %i)',
  async (clusterId) => {
    const { a, b } = await startScripted()
    await b.tell(running(view('b', { learners: ['a'] })))
    await b.send(heartbeat(0, { clusterId }))
    expect((await a.get('room'))?.node.status().term).toBe(clusterId === 1 ? 9 : 0)
  },
)

test('only a background start leaves the first election to a preferred member that is up', async () => {
  const hosts = await Hosts.startWithRoom('ab', ['a', 'b'], 15_000)
  const preferred = (await hosts.at('a').describe('room'))!.leader!
  const other = preferred === 'a' ? 'b' : 'a'
  async function isPatient(id: string, isRequested: boolean, options: Options = {}) {
    let given!: GroupOptions
    await hosts.stop(id)
    const host = await hosts.start(id, {
      ...options,
      start: (...args) => (([given] = args), startRoom(...args)),
    })
    await (isRequested ? host.get('room') : pass(100))
    return given.initialElectionTickAdvance === 0
  }
  expect([
    await isPatient(other, false),
    await isPatient(other, true),
    await isPatient(preferred, false),
  ]).toEqual([true, false, false])
  expect(await isPatient(other, false, { peers: peersOf(other) })).toBe(false)
})

test('a failed replica counts as degraded if a member is lost', async () => {
  const { a } = await startMember('abc', FAILING)
  expect(a.status()).toMatchObject({ degraded: 0, leaderless: [] })
  a.setPeers(peersOf('ab'))
  expect(a.status().degraded).toBe(1)
})
