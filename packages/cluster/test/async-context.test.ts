/** Callbacks must run in the `AsyncLocalStorage` context of the call that registered them. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { expect, test } from 'vitest'
import type { MemberOptions, Network } from '../src/index.ts'
import { start, virtualNetwork } from './support.ts'

const user = new AsyncLocalStorage<string>()

async function startThree(options: Partial<MemberOptions<number>> = {}) {
  const network = virtualNetwork()
  const founders = ['a', 'b', 'c']
  const members = await user.run('service', () =>
    Promise.all(founders.map((address) => start({ network, founders, address, ...options }))),
  )
  const leader = members.find(({ node }) => node.status().role === 'leader')!
  return { leader, follower: members.find((member) => member !== leader)! }
}

test('the log and lead() callbacks run in the async context in which they were registered', async () => {
  const seen = new Set<unknown>()
  const { leader, follower } = await startThree({ log: () => seen.add(user.getStore()) })
  await user.run('ada', () => leader.lead(() => expect(user.getStore()).toBe('ada')))
  await user.run('bob', () => leader.remove(follower.node.id))
  expect([...seen]).toEqual(['service'])
})

test("fetchHealth() does not leak the caller's async context into its network request", async () => {
  const seen = new Set<unknown>()
  const wrapNetwork = (network: Network): Network => ({
    attach(endpoint) {
      const port = network.attach(endpoint)
      return { ...port, request: (...args) => (seen.add(user.getStore()), port.request(...args)) }
    },
  })
  const { follower } = await startThree({ wrapNetwork })
  await user.run('ada', () => follower.fetchHealth())
  expect([...seen]).toEqual(['service'])
})
