import { memoryNetwork } from '@coracle/transport-memory'
import { expect, test, vi } from 'vitest'
import { startListening } from '../src/member/listening.ts'

test('startListening() allows the transport to reorder messages', async () => {
  await using transport = memoryNetwork().transport('a')
  const start = vi.spyOn(transport, 'start')
  await startListening(transport)
  expect(start.mock.calls).toMatchObject([[{ acceptsReordering: true }]])
})
