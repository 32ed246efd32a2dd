import { expect, test, vi } from 'vitest'
import { markForPromotion, promoteLearners } from '../../src/services/cluster/auto-promotion.ts'

test('a replicating learner is promoted only once the leader reports it as caught up', () => {
  const id = markForPromotion(1n << 40n).toString(16)
  const peer = { id, part: 'learner', state: 'replicate', active: true, isCaughtUp: false }
  const every = vi.fn<(ms: number, check: () => void) => () => void>(() => () => {})
  const options = {
    environment: { every },
    node: { status: () => ({ peers: [peer] }) },
    stateMachine: { member: () => ({}) },
  }
  const promote = vi.fn<(id: string) => Promise<void>>(async () => {})
  using _ = promoteLearners({ options } as never, promote)
  const [, check] = every.mock.calls[0]!
  check()
  expect(promote).not.toHaveBeenCalled()
  peer.isCaughtUp = true
  check()
  expect(promote).toHaveBeenCalledWith(id)
})
