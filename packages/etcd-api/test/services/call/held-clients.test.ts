import { setImmediate } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { startHarness, text } from '../../support/harness.ts'

test('a member that has caught up holds its clients as long as its host requests', async () => {
  let isHeld = true
  await using harness = await startHarness({ holdsClients: () => isHeld })
  const { server, stateMachine } = harness
  const put = server.client.raw.call('etcdserverpb.KV/Put', { key: text('k') })
  for (let turn = 0; turn < 20; turn++) await setImmediate()
  expect(stateMachine.revision).toBe(1)
  isHeld = false
  await put
  expect(stateMachine.revision).toBe(2)
})
