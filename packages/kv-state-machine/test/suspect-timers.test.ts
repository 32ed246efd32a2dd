import { expect, test, vi } from 'vitest'
import { encodeCommand, kvStateMachine } from '../src/index.ts'
import { sharedLeaseId } from '../src/lease/shared-lease-id.ts'
import { SuspectTimers } from '../src/maintenance/suspect-timers.ts'

const LEASES = 10_000

/** Restarts a member whose leases all ended during the outage. */
function restartAfterOutage() {
  const stateMachine = kvStateMachine()
  let index = 0
  const grant = (expiresAt: number) => {
    const id = sharedLeaseId(expiresAt, BigInt(++index))
    const data = encodeCommand({ type: 'lease-grant', request: { id, ttl: 60 } })
    stateMachine.apply([{ index, term: 1, data }])
    return stateMachine.lease(id)!
  }
  const leases = Array.from({ length: LEASES }, (_, at) => grant(1 + at))
  const clock = { ms: 0 }
  const environment = { now: () => clock.ms, timeOfDay: () => 600_000 + clock.ms }
  const node = { status: () => ({ lastIndex: LEASES, appliedIndex: LEASES }) }
  const parts = { node, stateMachine, environment }
  const timers = new SuspectTimers(parts as never, { get: () => null } as never)
  for (const lease of leases) timers.examine(lease)
  return { stateMachine, timers, clock, grant }
}

test('polling for expired keys does not scan many leases each time', () => {
  const { stateMachine, timers, clock } = restartAfterOutage()
  const scan = vi.spyOn(stateMachine.currentLeases, 'values')
  for (; clock.ms < 1_000; clock.ms += 20) expect(timers.seemExpired()).toBe(true)
  expect(scan.mock.calls.length).toBeLessThanOrEqual(5)
  timers.ids.clear()
  clock.ms += 1_000
  expect(timers.seemExpired()).toBe(false)
})

test('a grant by a member of 2.1 ends the wait for a response immediately', () => {
  const { timers, grant } = restartAfterOutage()
  expect(timers.seemExpired()).toBe(true)
  timers.examine(grant(NaN))
  expect(timers.seemExpired()).toBe(false)
})
