import { expect, test } from 'vitest'
import type { Workload } from '../src/liveness/ordinary-load.ts'
import type { Plan } from '../src/liveness/plan.ts'
import { SCENARIOS } from '../src/liveness/scenarios.ts'
import { simulateLiveness } from '../src/liveness/simulate.ts'

async function expectLive(plan: Partial<Plan>): Promise<void> {
  const { violation, tally } = await simulateLiveness({ seed: 1, traceLines: 0, plan })
  expect(violation).toBeNull()
  expect(Math.min(tally.acknowledged, tally.reads)).toBeGreaterThan(0)
}

test.each(Object.keys(SCENARIOS))(
  'a healthy majority keeps serving requests in the scenario "%s"',
  (scenario) => expectLive({ scenario, product: 'node', voters: 3 }),
)

test.each(['node', 'cluster'] as const)(
  'reads and writes succeed on a saturated, high-latency network (API: %s)',
  (product) =>
    expectLive({
      scenario: 'no fault',
      product,
      victim: 'learner',
      load: 'saturating',
      roundTripMs: 500,
      tickMs: 100,
    }),
)

test.each(['node', 'group', 'store'] as const)(
  'writes resume if a follower lags and another member then fails (API: %s)',
  (product) =>
    expectLive({
      product,
      voters: 3,
      load: 'small commands',
      faults: [
        { fault: 'hung state machine', role: 'follower' },
        { fault: 'down', role: 'leader' },
      ],
    }),
)

test.each(['node', 'group', 'store'] as const)(
  'writes resume at once if the leader fails while a follower replays its log (API: %s)',
  (product) => expectLive({ scenario: 'failover during a replay', product, backlogBytes: 200_000 }),
)

test.each<Partial<Workload>>([
  { shape: 'steady', hasSlowCalls: true },
  { shape: 'closed loop', hasSlowCalls: true },
  { shape: 'bursts', callMs: 315, commandMs: 0.02, hasReplay: false },
  { shape: 'steady', commandMs: 5, hasReplay: true },
])('no write fails and the leader stays under the ordinary load %j', async (workload) => {
  const { violation, tally } = await simulateLiveness({ seed: 1, traceLines: 0, workload })
  expect(violation).toBeNull()
  expect(tally.acknowledged).toBeGreaterThan(100)
})

test('the liveness simulation is deterministic for a given seed', async () => {
  const run = () => simulateLiveness({ seed: 2, traceLines: 100 })
  expect(await run()).toEqual(await run())
})
