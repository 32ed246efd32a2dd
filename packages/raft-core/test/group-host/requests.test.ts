import { describe, expect, test } from 'vitest'
import { CodecError } from '../../src/codec/bytes.ts'
import { Moves } from '../../src/group-host/moves.ts'
import { Requests } from '../../src/group-host/requests.ts'
import { setMembers } from '../../src/group-host/set-members.ts'
import { RaftError } from '../../src/index.ts'
import { PeerMonitor } from '../../src/shared-transport/peer-monitor.ts'
import { decodeRecords } from '../../src/shared-transport/records.ts'
import type { MembershipChange } from '../../src/types.ts'
import { pass, virtualTime } from '../shared-transport/network.ts'
import { read, text } from '../support/messages.ts'
import { Gate } from '../support/world.ts'
import { peersOf, view } from './reports.ts'

/** Creates the requests of a host that has links to `b` and `c`. */
function createRequests() {
  const environment = virtualTime()
  const sent: { atMs: number; id: number; result?: unknown }[] = []
  const sendControl = (bytes: Uint8Array) =>
    sent.push({ atMs: environment.now(), ...JSON.parse(read(decodeRecords(bytes)[0]!.body)) })
  const monitor = new PeerMonitor(1)
  const links = new Map(Array.from('bc', (id) => [id, { monitor, outbox: { sendControl } }]))
  const [gate, errors] = [new Gate(), [] as unknown[]]
  const calls = { positions: (name: string) => gate.pass().then(() => [name]) }
  const requests = new Requests({ environment, links } as never, calls as never, (...error) =>
    errors.push(error),
  )
  const call = (isBrief?: boolean, to = 'b') =>
    requests.call(to, 'positions', ['room', []], isBrief ? { isBrief } : {})
  const receive = (body: object, from = 'b', name = 'room') =>
    requests.receive(from, name, text(JSON.stringify(body)))
  return { requests, sent, monitor, gate, errors, call, receive }
}

describe('a call to another host', () => {
  test('is resent with backoff for two seconds', async () => {
    const { sent, call } = createRequests()
    expect([await call(true), virtualTime().now()]).toEqual([null, 2_000])
    expect(sent.map(({ atMs }) => atMs)).toEqual([0, 50, 150, 350, 750, 1_150, 1_550, 1_950])
  })

  test.each([
    [true, 250],
    [false, 2_000],
  ])('that is silent ends early only if the call is brief (%s)', async (isBrief, endMs) => {
    const { monitor, call } = createRequests()
    for (let beat = 0; beat < 11; beat++) monitor.noteBeat()
    expect([await call(isBrief), virtualTime().now()]).toEqual([null, endMs])
  })

  test('ends immediately if the process is unknown or runs no host, or if this host closes', async () => {
    const { requests, sent, monitor, call } = createRequests()
    const calls = [call(false, 'z'), call()]
    requests.close()
    for (const kind of ['old', 'transport'] as const) {
      monitor.kind = kind
      calls.push(call())
    }
    expect([await Promise.all(calls), virtualTime().now(), sent.length]).toEqual([
      [null, null, null, null],
      0,
      1,
    ])
  })

  test('takes only its own reply, not one for an earlier process, and is then not resent', async () => {
    const [earlier, { sent, call, receive }] = [createRequests(), createRequests()]
    const calls = [earlier.call(), call(), call()]
    earlier.requests.close()
    receive({ id: earlier.sent[0]!.id, result: 'outdated' })
    receive({ id: sent[1]!.id, result: 'second' })
    receive({ id: sent[0]!.id, result: 'first' })
    await pass(100)
    expect([await Promise.all(calls), sent.length]).toEqual([[null, 'first', 'second'], 2])
  })
})

describe('a call from another host', () => {
  const CALL = { id: 1, call: 'positions' }

  test('is served once while it is in progress, and again afterwards', async () => {
    const { sent, gate, receive } = createRequests()
    gate.isShut = true
    for (const from of 'bbc') receive(CALL, from)
    expect(gate.waiting).toBe(2)
    gate.open()
    await pass(1)
    receive(CALL)
    await pass(1)
    expect(sent).toMatchObject(Array.from({ length: 3 }, () => ({ id: 1, result: ['room'] })))
  })

  test('is ignored unless its sender, group and method are valid', () => {
    const { requests, gate, receive } = createRequests()
    gate.isShut = true
    receive(CALL, 'z')
    receive(CALL, 'b', '')
    for (const call of ['toString', 'future', ['positions']]) receive({ id: 1, call })
    expect(gate.waiting).toBe(0)
    expect(() => requests.receive('b', 'room', text('{'))).toThrow(CodecError)
  })

  test('is dropped if too many are in progress', () => {
    const { gate, receive } = createRequests()
    gate.isShut = true
    for (let id = 0; id <= 10_000; id++) receive({ ...CALL, id })
    expect(gate.waiting).toBe(10_000)
  })

  test('that fails is reported, and gets no reply', async () => {
    const { sent, gate, errors, receive } = createRequests()
    gate.failure = new Error('cannot write')
    receive(CALL)
    await pass(1)
    expect([errors, sent]).toEqual([[['room', gate.failure]], []])
  })
})

describe('a move to the members a and c', () => {
  /** The leader `a` has the other voter `b`, and a learner `d` that never catches up. */
  function start() {
    const learner = { id: 'c', part: 'learner', matchIndex: 0, active: true }
    const others = [
      { ...learner, id: 'a', part: 'voter' },
      { ...learner, id: 'd' },
    ]
    const membership = { peers: peersOf('abd'), voters: ['a', 'b'] }
    const status = {
      role: 'leader',
      membership,
      peers: [...others, learner],
      lastIndex: 5,
      commitIndex: 5,
      membershipIndex: 5,
    }
    const changes: string[] = []
    const gate = new Gate()
    async function changeMembership(steps: readonly MembershipChange[]): Promise<void> {
      await gate.pass()
      changes.push(steps.map((step) => `${step.type} ${'id' in step ? step.id : 'c'}`).join())
      if (steps.length === 1) membership.peers.push(...peersOf('c'))
      else membership.voters = ['a', 'c']
    }
    const stopping = new AbortController()
    const context = { shared: { environment: virtualTime() }, signal: stopping.signal } as never
    const prepare = async (id: string) => ({ id, address: id })
    const node = { status: () => status, changeMembership } as never
    const outcome = setMembers(node, ['c', 'a'], { prepare, checkWanted() {}, context }).then(
      () => 'done',
      ({ code }: RaftError) => code,
    )
    return { status, learner, changes, gate, stopping, outcome }
  }

  test('changes the voters in one step, once the new replica has caught up', async () => {
    const { status, learner, changes, outcome } = start()
    await pass(6_000)
    expect(changes).toEqual(['add-learner c'])
    learner.matchIndex = status.lastIndex++
    expect([await outcome, changes.at(-1)]).toEqual(['done', 'promote-learner c,remove b,remove d'])
  })

  test('fails once the new replica has been unresponsive for five seconds in a row', async () => {
    const { learner, outcome } = start()
    for (const active of [false, true, false]) {
      learner.active = active
      await pass(3_000)
    }
    expect([await outcome, Math.round(virtualTime().now() / 1_000)]).toEqual(['UNAVAILABLE', 11])
  })

  const failWith = (code: RaftError['code']) => (move: ReturnType<typeof start>) => {
    move.gate.failure = new RaftError(code, 'rejected')
  }
  test.each<[string, (move: ReturnType<typeof start>) => unknown, string]>([
    ['the leader changes', ({ status }) => (status.role = 'follower'), 'NOT_LEADER'],
    [
      'the new replica is removed',
      ({ status }) => status.membership.peers.pop(),
      'MEMBERSHIP_CHANGE_REFUSED',
    ],
    [
      'another change follows',
      ({ status }) => status.membershipIndex++,
      'MEMBERSHIP_CHANGE_PENDING',
    ],
    [
      'another change has set other voters',
      ({ status }) =>
        Object.defineProperty(status.membership, 'voters', { get: () => ['a'], set() {} }),
      'MEMBERSHIP_CHANGE_PENDING',
    ],
    ['the promotion is rejected', failWith('MEMBERSHIP_CHANGE_REFUSED'), 'UNAVAILABLE'],
    ['the promotion times out', failWith('OUTCOME_UNKNOWN'), 'OUTCOME_UNKNOWN'],
    [
      'the host stops',
      ({ stopping }) => stopping.abort(new RaftError('STOPPED', 'closed')),
      'STOPPED',
    ],
  ])('fails if %s', async (_, interfere, code) => {
    const move = start()
    await pass(50)
    interfere(move)
    move.learner.matchIndex = 5
    expect(await move.outcome).toBe(code)
  })
})

describe('the leader', () => {
  function start() {
    const membership = { peers: peersOf('ab'), removed: peersOf('cd'), outgoing: [] as string[] }
    const status = { role: 'leader', membership, membershipIndex: 5, commitIndex: 5 }
    const [reads, changes] = [new Gate(), [] as unknown[]]
    const changeMembership = async (steps: unknown) => changes.push(steps)
    const node = { status: () => status, read: () => reads.pass(), changeMembership }
    const replica = { group: { node }, view: view(), get: async () => replica.group }
    const { signal } = new AbortController()
    const context = {
      id: 'a',
      shared: { environment: virtualTime() },
      signal,
      hold() {},
      spawn() {},
    }
    const moves = new Moves(context as never, { get: () => replica } as never, null as never)
    const remove = (from: string, id = 1) => moves.serve('room', { id, from })
    return { status, replica, reads, changes, remove }
  }

  test('removes a replica, and accepts the retry of a removal', async () => {
    const { changes, remove } = start()
    expect([await remove('b'), await remove('d', 2)]).toEqual(['done', 'done'])
    expect(changes).toEqual([[{ type: 'remove', id: 'b' }]])
  })

  test.each<[string, (leader: ReturnType<typeof start>) => unknown, string]>([
    ['it has stepped down', ({ status }) => (status.role = 'follower'), 'NOT_LEADER'],
    [
      'its replica has restarted',
      ({ replica }) => (replica.group = { node: { ...replica.group.node } }),
      'NOT_LEADER',
    ],
    [
      'the membership is not committed',
      ({ status }) => status.membershipIndex++,
      'MEMBERSHIP_CHANGE_PENDING',
    ],
    [
      'the membership is joint',
      ({ status }) => status.membership.outgoing.push('c'),
      'MEMBERSHIP_CHANGE_PENDING',
    ],
  ])('does not confirm a removal if %s', async (_, change, code) => {
    const leader = start()
    leader.reads.isShut = true
    const removing = leader.remove('c')
    await pass(1)
    change(leader)
    leader.reads.open()
    expect(await removing).toMatchObject({ code })
  })

  test('runs at most 1,000 moves at a time', async () => {
    const { reads, remove } = start()
    reads.isShut = true
    const replies = Array.from({ length: 1_000 }, (_, id) => remove('c', id))
    expect(await remove('c', 1_000)).toMatchObject({ code: 'UNAVAILABLE' })
    replies.push(remove('c', 0))
    reads.open()
    expect(new Set(await Promise.all(replies))).toEqual(new Set(['done']))
    await pass(1)
    expect(await remove('c', 1_000)).toBe('done')
  })
})
