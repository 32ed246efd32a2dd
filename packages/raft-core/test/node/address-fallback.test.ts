import { describe, expect, test } from 'vitest'
import type { Transport } from '../../src/contracts/transport.ts'
import { Addresses, type AddressMessage } from '../../src/node/members/addresses.ts'
import type { Raft } from '../../src/protocol/raft.ts'
import type { Peer } from '../../src/types.ts'
import { expectBoundedBackoff } from '../support/backoff.ts'
import { heartbeat, preVote, requestVote, voters, without } from '../support/messages.ts'
import { World } from '../support/world.ts'

const membership = without('c')
const movedB = { id: 'b', address: 'new' }
const asks = (from: string, address: string) => preVote({ from, term: 2, last: [1, 1], address })
const leads = (from: string, address: string) => heartbeat({ from, term: 2, address })

/** The addresses of node a, whose other member is b. Node c was removed. */
function open(configured: readonly Peer[] = [], transport: object = {}) {
  const told = { peers: [] as readonly Peer[], untrusted: [] as readonly string[] }
  const setPeers: Transport['setPeers'] = (peers, untrusted = []) =>
    void Object.assign(told, { peers, untrusted })
  const addresses = new Addresses({ ...transport, setPeers } as Transport, [])
  addresses.start(membership.peers, configured)
  const addressOf = (id: string) => told.peers.find((peer) => peer.id === id)?.address
  return {
    addresses,
    told,
    addressOf,
    learn(message: AddressMessage, { isForeign = false, now = 0 } = {}) {
      const leader = message.type === 'heartbeat' && !isForeign ? message.from : null
      const foreignNodes = new Map(isForeign ? [[message.from, null]] : [])
      addresses.learn(message, { leader, membership, foreignNodes } as unknown as Raft, now)
    },
    /** Reports a delivery failure, and returns the address that is used afterwards. */
    fail(now: number, id = 'b') {
      addresses.switchAddress(id, { now, minTicks: 10 })
      return addressOf(id)
    },
  }
}

describe('a configured address', () => {
  test('alternates with the stored address, at growing intervals of limited length', () => {
    const { fail, addressOf } = open([movedB])
    const ticks: number[] = []
    for (let now = 0; now < 5_000; now++) if (addressOf('b') !== fail(now)) ticks.push(now)
    const intervals = ticks.slice(1).map((tick, at) => tick - ticks[at]!)
    expectBoundedBackoff(intervals)
  })

  test.each([
    ['is empty', [{ id: 'b', address: '' }]],
    ['is overridden by the stored address', [movedB, { id: 'b', address: 'at-b' }]],
    ['belongs to a non-member', [{ id: 'x', address: 'new' }]],
  ])('is not tried if it %s', (_, configured) => {
    const { fail } = open(configured)
    expect([fail(0), fail(0, 'x')]).toEqual(['at-b', undefined])
  })

  test('is kept once it has worked, even if the leader advertises its stored address', () => {
    const { addresses, fail, learn, addressOf } = open([movedB])
    fail(0)
    addresses.connected('b')
    expect(fail(100)).toBe('new')
    learn(leads('b', 'at-b'))
    expect(addressOf('b')).toBe('new')
    learn(leads('b', 'newer'))
    expect(addressOf('b')).toBe('newer')
  })

  test.each<[string, (addresses: Addresses) => void, string]>([
    ['the stored address has worked', (addresses) => addresses.connected('b'), 'at-b'],
    [
      'the membership has another address',
      (addresses) => addresses.follow([{ id: 'b', address: 'stored' }]),
      'stored',
    ],
  ])('is forgotten once %s', (_, forget, stored) => {
    const { addresses, fail, learn, addressOf } = open([movedB])
    forget(addresses)
    expect(fail(0)).toBe(stored)
    for (const address of ['other', stored]) {
      learn(leads('b', address))
      expect(addressOf('b')).toBe(address)
    }
  })

  test('is tried for an election timeout, however often the member is reported as down', async () => {
    await using world = new World()
    await world.start('a', { membership: voters('a', 'b'), contacts: [movedB] })
    for (let report = 0; report < 2; report++) {
      world.receiver('a').onDown?.('b')
      await world.settle()
      expect(world.peers.get('a')).toContainEqual(movedB)
    }
  })
})

describe('an advertised address', () => {
  test("of a candidate is the fallback, and repeating it does not shorten the other's time", () => {
    const { fail, learn, addressOf } = open()
    learn(asks('b', 'new'))
    expect([addressOf('b'), fail(0)]).toEqual(['at-b', 'new'])
    for (const address of ['new', 'at-b']) learn(asks('b', address))
    expect([fail(9), fail(10)]).toEqual(['new', 'at-b'])
  })

  test('of a leader takes effect at once, even if it is already the fallback', () => {
    const { addresses, learn, addressOf } = open()
    addresses.connected('b')
    learn(asks('b', 'new'))
    learn(leads('b', 'new'))
    expect(addressOf('b')).toBe('new')
  })

  test('of a leader is used again after a failure, if the other address has not connected', () => {
    const { fail, learn, addressOf } = open()
    learn(asks('b', 'other'))
    expect(fail(0)).toBe('other')
    learn(leads('b', 'at-b'))
    expect(addressOf('b')).toBe('at-b')
  })

  test('alternates at the shortest interval again after a connection', () => {
    const { addresses, fail, learn } = open()
    learn(asks('b', 'new'))
    for (const now of [0, 10, 20, 30]) fail(now)
    addresses.connected('b')
    expect([fail(39), fail(40), fail(49), fail(50)]).toEqual(['at-b', 'new', 'new', 'at-b'])
  })

  test('is kept until the membership changes the address of that member', () => {
    const { addresses, learn, addressOf, told } = open()
    learn(leads('b', 'new'))
    addresses.follow(voters('a', 'b', 'd').peers)
    addresses.follow([])
    expect(told.peers).toEqual([...voters('a', 'd').peers, movedB])
    addresses.follow([{ id: 'b', address: 'stored' }])
    expect(addressOf('b')).toBe('stored')
  })

  test('is ignored if it is empty', () => {
    const { learn, fail } = open()
    learn(leads('b', ''))
    expect(fail(0)).toBe('at-b')
  })

  test('of a removed node is used only while that node leads', () => {
    const { learn, addressOf } = open()
    learn(asks('c', 'new'))
    expect(addressOf('c')).toBeUndefined()
    learn(leads('c', 'new'))
    expect(addressOf('c')).toBe('new')
  })

  test("from another cluster is not even the fallback for a member's address", () => {
    const { learn, fail, told } = open()
    learn(leads('b', 'staging'), { isForeign: true })
    expect([fail(0), told.untrusted]).toEqual(['at-b', []])
  })
})

describe('the address of the last connection', () => {
  /** Connects to b, whose address then changes in the membership. */
  function openAndMove() {
    const opened = open()
    opened.addresses.connected('b')
    opened.addresses.follow([movedB])
    return opened
  }

  test('is not tried while no message arrives from the member', () => {
    const { fail } = openAndMove()
    expect([fail(0), fail(100)]).toEqual(['new', 'new'])
  })

  test.each([asks, leads])(
    'is tried after the advertised address has failed for an election timeout',
    (message) => {
      const { fail, learn } = openAndMove()
      for (const now of [100, 105]) learn(message('b', 'new'), { now })
      expect([fail(109), fail(110), fail(120)]).toEqual(['new', 'at-b', 'new'])
    },
  )

  test("is replaced by a leader's address, unless that has failed", () => {
    const { fail, learn, addressOf } = openAndMove()
    learn(leads('b', 'new'))
    fail(10)
    learn(leads('b', 'new'))
    expect(addressOf('b')).toBe('at-b')
    learn(leads('b', 'newer'))
    expect(addressOf('b')).toBe('newer')
  })

  test('does not displace the new address while the member still advertises the old one', () => {
    const { fail, learn } = openAndMove()
    learn(asks('b', 'at-b'))
    expect(fail(0)).toBe('at-b')
    learn(asks('b', 'at-b'))
    expect(fail(10)).toBe('new')
  })

  test('alternates with the stored address, if the member advertises a third one', () => {
    const { fail, learn } = openAndMove()
    const tried = [0, 100, 200, 300, 400, 500].map((now) => {
      learn(asks('b', 'typo'), { now })
      return fail(now + 50)
    })
    expect(tried).toEqual(['typo', 'at-b', 'new', 'typo', 'at-b', 'new'])
  })

  test('is forgotten once another address has connected', () => {
    const { addresses, fail, learn } = openAndMove()
    learn(asks('b', 'new'))
    addresses.connected('b')
    learn(asks('b', 'new'))
    expect(fail(100)).toBe('new')
  })

  test('is not forgotten on a shared transport, which also reports inbound connections', () => {
    const { addresses, fail, learn } = open([], { raftGroup: {} })
    addresses.connected('b')
    addresses.follow([movedB])
    learn(asks('b', 'at-b'))
    addresses.connected('b')
    expect(fail(0)).toBe('at-b')
  })

  test('is forgotten when the peer is removed', () => {
    const { addresses, fail, learn } = openAndMove()
    addresses.follow(voters('a').peers)
    addresses.follow([movedB])
    learn(asks('b', 'new'))
    expect(fail(100)).toBe('new')
  })
})

describe('a non-member is untrusted', () => {
  test('until it requests a real vote', () => {
    const { learn, told, addressOf } = open()
    learn(asks('b', 'new'))
    learn(asks('x', 'first'))
    learn(asks('x', 'first'))
    expect(told.untrusted).toEqual(['x'])
    learn(requestVote({ from: 'x', term: 2, last: [1, 1], address: 'second' }))
    expect([told.untrusted, addressOf('x')]).toEqual([[], 'second'])
  })

  test('until the membership lists it', () => {
    const { addresses, learn, told } = open()
    learn(asks('x', 'at-x'))
    addresses.follow(voters('a', 'b', 'x').peers)
    expect(told.untrusted).toEqual([])
  })

  test('while it belongs to another cluster', () => {
    const { learn, told, addressOf } = open()
    for (let count = 0; count < 2; count++) learn(leads('x', 'staging'), { isForeign: true })
    expect([told.untrusted, addressOf('x')]).toEqual([['x'], 'staging'])
  })

  test('only for as long as its address is remembered', () => {
    const { learn, told } = open()
    for (let n = 0; n < 500; n++) learn(asks(`x${n}`, `at-x${n}`))
    expect(told.untrusted.length).toBeLessThan(500)
  })
})
