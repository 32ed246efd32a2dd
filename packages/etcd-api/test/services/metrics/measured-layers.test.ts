import { memoryStateFiles } from '@coracle/raft-core'
import { durableKvStateMachine } from '@coracle/kv-state-machine'
import { memoryNetwork } from '@coracle/transport-memory'
import { expect, test } from 'vitest'
import { etcdMetrics } from '../../../src/index.ts'

test('measureTransport keeps the optional members of the transport', () => {
  const optional = { maxMessageBytes: 1_000, reportsPeerStatus: true }
  const transport = Object.assign(memoryNetwork().transport('a'), optional)
  expect(etcdMetrics().measureTransport(transport)).toMatchObject(optional)
})

test('measureStateMachine keeps the safeguards of the state machine', async () => {
  await using machine = durableKvStateMachine(memoryStateFiles())
  const measured = etcdMetrics().measureStateMachine(machine)
  expect(measured.needsInitialSnapshot).toBe(true)
  measured.attach?.()
  expect(() => machine.attach?.()).toThrow(TypeError)
})
