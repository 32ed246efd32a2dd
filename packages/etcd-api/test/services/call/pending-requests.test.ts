import { bootstrapMembership, type Environment } from '@coracle/raft-core'
import { kvStateMachine } from '@coracle/kv-state-machine'
import { describe, expect, test } from 'vitest'
import { unexpected } from '../../../src/protocol/errors.ts'
import { followLeadership } from '../../../src/services/call/leadership.ts'
import { resolveOptions } from '../../../src/services/options/options.ts'
import { pendingRequests } from '../../../src/services/call/pending-requests.ts'
import { fakeNode } from '../../support/fake-node.ts'

const never = (): Promise<never> => new Promise(() => {})

function setUp() {
  const stateMachine = kvStateMachine()
  const node = fakeNode(stateMachine, 'a', bootstrapMembership([{ id: 'a', address: '' }]))
  const beats: (() => void)[] = []
  let stopped = false
  const environment: Environment = {
    now: () => 0,
    random: () => 0,
    schedule: () => {},
    every(_intervalMs, beat) {
      beats.push(beat)
      return () => (stopped = true)
    },
  }
  const { limits } = resolveOptions({ node, stateMachine, cluster: { id: 1n }, member: { id: 1n } })
  const pending = pendingRequests(followLeadership(node, environment, 1_000), limits, environment)
  return { pending, look: () => beats.forEach((beat) => beat()), isStopped: () => stopped }
}

describe('a pending request', () => {
  test('a pending request is rejected soon after the client cancels it', async () => {
    const { pending, look } = setUp()
    const call = { cancelled: false }
    const answer = pending.run({ call, send: never, toError: unexpected })
    look()
    call.cancelled = true
    look()
    await expect(answer).rejects.toMatchObject({ code: 1, message: 'context canceled' })
  })

  test('a pending request fails when the server stops', async () => {
    const { pending, isStopped } = setUp()
    const call = { cancelled: false }
    const answer = pending.run({ call, send: never, toError: unexpected })
    pending[Symbol.dispose]()
    expect(isStopped()).toBe(true)
    await expect(answer).rejects.toMatchObject({ message: 'etcdserver: server stopped' })
  })
})
