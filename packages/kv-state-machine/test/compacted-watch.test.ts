import { expect, test } from 'vitest'
import { kvStateMachine } from '../src/index.ts'
import { applyCompact, applyPut, applyTxn, op } from './requests.ts'
import { opened, watch, watchRequest } from './watchers.ts'

test('a watch can start at the compacted revision when that revision wrote the same key twice', () => {
  const machine = kvStateMachine({ segmentBytes: 400 })
  applyTxn(machine, {
    success: [op.put('a', 'kept'), op.put('b', 'v'.repeat(1_000)), op.del('b', '\0')],
  })
  applyPut(machine, 'z', 'v'.repeat(1_000))
  applyCompact(machine, 2)
  const { stream, turns } = opened(machine)
  const { events } = watch(stream, watchRequest('a', 'c', { startRevision: 2 }))
  turns.takeAll()
  expect(events).toEqual(['2 a=kept', '2 -b'])
})
