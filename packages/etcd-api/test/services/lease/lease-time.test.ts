/**
 * The lease service in virtual time. The rules of lease expiry are tested in `kv-state-machine`.
 */
import { decodeCommand, encodeCommand, kvStateMachine } from '@coracle/kv-state-machine'
import { bootstrapMembership, type NodeStatus } from '@coracle/raft-core'
import { describe, expect, test } from 'vitest'
import { serviceContext } from '../../../src/services/context/context.ts'
import { leaseService } from '../../../src/services/lease/lease-service.ts'
import { resolveOptions } from '../../../src/services/options/options.ts'
import { FakeCall } from '../../support/fake-call.ts'
import { fakeNode } from '../../support/fake-node.ts'
import { stagedTime } from '../../support/staged-time.ts'

/** The interval at which the leader checks for expired leases. */
const CHECK_MS = 200

async function startMember(role: NodeStatus['role']) {
  const stateMachine = kvStateMachine()
  const environment = stagedTime()
  const node = fakeNode(stateMachine, 'a', bootstrapMembership([{ id: 'a', address: '' }]))
  node.changeStatus({ role, leader: role === 'leader' ? 'a' : 'b' })
  const ids = { cluster: { id: 1n }, member: { id: 0xan } }
  const context = serviceContext(resolveOptions({ node, stateMachine, environment, ...ids }))
  const service = leaseService(context)

  /** Advances the time in steps that are too short to count as a process pause. */
  async function pass(ms: number): Promise<void> {
    await new Promise(setImmediate)
    for (let left = ms; left > 0; left -= 100) {
      environment.advance(Math.min(left, 100))
      await new Promise(setImmediate)
    }
  }

  async function call(name: string, request: object): Promise<unknown> {
    const method = service.methods[name]
    if (method?.kind !== 'unary') throw new Error(`${name} is not unary`)
    return await method.handle({ keys: false, ...request } as never, { cancelled: false } as never)
  }

  /** Sends one keep-alive request on a new stream, and returns the TTL. */
  async function keepAlive(id: number): Promise<number> {
    const method = service.methods['LeaseKeepAlive']
    if (method?.kind !== 'duplex') throw new Error('LeaseKeepAlive is not a stream')
    const stream = new FakeCall<object, { readonly TTL: number }>()
    method.handle(stream, () => null)
    stream.ask({ ID: id })
    stream.endRequests()
    await new Promise<void>((resolve) => stream.onceOver(resolve))
    if (stream.ended) throw stream.ended
    return (stream.take() as { readonly TTL: number }).TTL
  }

  await pass(CHECK_MS)
  return {
    node,
    stateMachine,
    pass,
    grant: (ID: number, TTL: number) => call('LeaseGrant', { ID, TTL }),
    timeToLive: (ID: number) => call('LeaseTimeToLive', { ID }),
    async renew(...leases: number[]): Promise<number[]> {
      const ttls = leases.map(keepAlive)
      await pass(20)
      return await Promise.all(ttls)
    },
    async [Symbol.asyncDispose]() {
      service[Symbol.dispose]()
      await context[Symbol.asyncDispose]()
    },
  }
}

test('the server revokes a lease when its TTL has passed', async () => {
  await using member = await startMember('leader')
  await member.grant(1, 2)
  await member.pass(2_000 + CHECK_MS)
  expect(member.stateMachine.lease(1n)).toBeNull()
  expect(await member.renew(1)).toEqual([0])
})

test('a stopped server does not revoke leases', async () => {
  const member = await startMember('leader')
  await member.grant(1, 2)
  await member[Symbol.asyncDispose]()
  await member.pass(60_000)
  expect(member.stateMachine.lease(1n)).not.toBeNull()
})

test('the minimum TTL is longer than the election timeout', async () => {
  await using member = await startMember('follower')
  expect(await member.grant(0, -3)).toMatchObject({ TTL: 2 })
})

describe('keep-alives', () => {
  test.each(['leader', 'follower'] as const)(
    'a keep-alive sent to a %s extends the lease',
    async (role) => {
      await using member = await startMember(role)
      await member.grant(1, 10)
      await member.pass(9_000)
      expect(await member.renew(1)).toEqual([10])
      await member.pass(500)
      expect(await member.timeToLive(1)).toMatchObject({ TTL: 9 })
    },
  )

  test('concurrent keep-alives are batched into one log entry', async () => {
    await using member = await startMember('follower')
    const ids = Array.from({ length: 500 }, (_, at) => at + 1)
    for (const id of ids) await member.grant(id, 60)
    expect(new Set(await member.renew(...ids))).toEqual(new Set([60]))
    const commands = member.node.commands.map((command) => decodeCommand(command))
    expect(commands.filter(({ type }) => type === 'lease-renew')).toHaveLength(1)
  })
})

describe('the time to live', () => {
  test('every member reports the remaining TTL, rounded down to seconds', async () => {
    for (const role of ['leader', 'follower'] as const) {
      await using member = await startMember(role)
      await member.grant(1, 60)
      await member.pass(10_500)
      expect(await member.timeToLive(1)).toMatchObject({ TTL: 49, grantedTTL: 60 })
    }
  })

  test('the reported TTL stays between 0 and the granted TTL', async () => {
    await using member = await startMember('follower')
    await member.grant(1, 60)
    // Each election extends the lease by one second.
    for (const term of [3, 4]) {
      member.node.changeStatus({ role: 'leader', leader: 'a', term })
      await member.pass(CHECK_MS)
    }
    expect(await member.timeToLive(1)).toMatchObject({ TTL: 60 })
    member.node.changeStatus({ role: 'follower', leader: 'b', term: 5 })
    await member.pass(64_000)
    expect(await member.timeToLive(1)).toMatchObject({ TTL: 0 })
  })

  test("a follower catches up with the leader before reporting a lease's TTL", async () => {
    await using member = await startMember('follower')
    member.node.hold()
    const response = member.timeToLive(1)
    await member.node.holding(1)
    const data = encodeCommand({ type: 'lease-grant', request: { id: 1n, ttl: 60 } })
    member.stateMachine.apply([{ index: 4, term: 2, data }])
    member.node.release()
    expect(await response).toMatchObject({ grantedTTL: 60 })
  })
})
