/** The leader crashes while a follower replays a long log. Writes at a healthy member must resume at once. */
import type { Random } from '@coracle/simulator/internal'
import { failureOf } from '../harness/requests.ts'
import type { Deployment } from './deployment.ts'
import type { Host } from './host.ts'
import { ELECTION_MS, type Plan } from './plan.ts'

const MAX_PAUSE_MS = ELECTION_MS / 2
const WRITE_INTERVAL_MS = 50
const COMMAND_BYTES = 1_000
/** The replay takes 20 election timeouts, in calls that are too short to count as a stall. */
const LOG_ENTRIES = 1_000
const COMMAND_MS = 20
const BATCH_ENTRIES = 10

export function drawReplayFailover(random: Random): Partial<Plan> {
  return {
    product: random.pick(['node', 'group', 'store'] as const),
    voters: 3,
    victim: 'follower',
    priorities: random.pick([
      [1, 1],
      [2, 1],
    ] as const),
    tickMs: 100,
    roundTripMs: random.pick([2, 10]),
    bytesPerMs: 5_000,
    snapshotEntries: 0,
    snapshotBytes: 16 << 20,
    // With the lower value, the log exceeds a follower's size limit.
    backlogBytes: random.pick([200_000, 64 << 20]),
    maxApplyBytes: BATCH_ENTRIES * COMMAND_BYTES,
  }
}

export async function runReplayFailover(deployment: Deployment): Promise<void> {
  const { world, hosts, healthy, victim } = deployment
  const { clock, random, network } = world
  await deployment.start()
  await Promise.all(Array.from({ length: LOG_ENTRIES }, () => write(deployment, victim)))
  victim.crash()
  await world.eventually('a healthy member leads', () => deployment.leader !== undefined)
  victim.beforeApply = (count) => clock.sleep(count * COMMAND_MS)
  victim.start()
  await world.sleepTimeouts(random.pick([2, 8]))

  const leader = deployment.leader as Host
  const survivor = healthy.find((host) => host !== leader) as Host
  // The replaying member then has the longer log, and must win the election.
  if (random.chance(0.5)) {
    network.cut(leader.address, survivor.address)
    await write(deployment, leader)
  }
  leader.crash()
  // The lost messages must expire before the link can carry the report of the exit.
  await clock.sleep(world.plan.roundTripMs)
  network.heal()
  for (const host of hosts) network.reportExit(leader, host)
  const writes: Promise<void>[] = []
  for (let ms = 0; ms < 5 * ELECTION_MS; ms += WRITE_INTERVAL_MS) {
    writes.push(write(deployment, survivor, MAX_PAUSE_MS))
    await clock.sleep(WRITE_INTERVAL_MS)
  }
  await Promise.all(writes)
  deployment.endFaults()
  await deployment.invariants.checkProgress()
}

async function write(
  { world, invariants }: Deployment,
  host: Host,
  maxMs = Infinity,
): Promise<void> {
  await invariants.track(async (number) => {
    const startMs = world.clock.now
    const failure = await failureOf(host.propose(number, COMMAND_BYTES) as Promise<unknown>)
    if (failure !== null) world.violated('no write fails', `at ${host.address}: ${failure.message}`)
    const ms = world.clock.now - startMs
    if (ms > maxMs) world.violated('writes resume', `a write took ${Math.round(ms)} ms`)
    return failure === null
  }, host)
}
