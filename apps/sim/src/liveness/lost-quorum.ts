/** The largest possible minority is down, and one more member pauses or restarts. Writes must resume when it returns. */
import { succeeds } from '../harness/requests.ts'
import type { Deployment } from './deployment.ts'
import type { Host } from './host.ts'
import { ELECTION_MS } from './plan.ts'

const RESUME_MS = 300
/** In addition to `RESUME_MS`: to connect, pre-vote, vote, catch up, forward and commit. */
const RESUME_ROUND_TRIPS = 8
/** The limit if the election may have to wait for timeouts. */
const SLOW_RESUME_MS = 5 * ELECTION_MS
const WRITE_INTERVAL_MS = 50

export async function checkLostQuorum(deployment: Deployment): Promise<void> {
  const { world, invariants } = deployment
  const { clock, random } = world
  const majority = random.shuffle(deployment.hosts)
  const minority = majority.splice(0, Math.floor(majority.length / 2))
  for (const host of minority) host.crash()
  await world.eventually('the majority serves', () => invariants.write(random.pick(majority)))

  let isWriting = true
  let servedAtMs = 0
  const write = async (host: Host): Promise<void> => {
    if (await invariants.track((number) => succeeds(host.propose(number)), host))
      servedAtMs = clock.now
  }
  const keepWriting = async (): Promise<void> => {
    for (; isWriting; await clock.sleep(WRITE_INTERVAL_MS))
      world.spawn(write(random.pick(majority)))
  }
  world.spawn(keepWriting())
  await world.sleepTimeouts(1 + random.next())

  const host = random.pick(majority)
  const outage = random.pick(['pause', 'restart'] as const)
  const limitMs = resumeLimitMs(host, outage)
  const outageMs = (0.5 + 4 * random.next()) * ELECTION_MS
  world.record(`fault: ${outage} of a needed member`, host.address)
  await (outage === 'pause' ? host.pause(outageMs) : restart(host, outageMs))
  const returnedAtMs = clock.now
  await clock.sleep(limitMs)
  if (servedAtMs <= returnedAtMs)
    world.violated('writes resume', `no write within ${limitMs} ms after the majority returned`)
  isWriting = false
  for (const each of minority) each.start()
}

function resumeLimitMs({ world, node }: Host, outage: 'pause' | 'restart'): number {
  const { voters, roundTripMs } = world.plan
  // With more voters, several members wait for the same one, and their votes can split.
  if (voters > 3) return SLOW_RESUME_MS
  // Only the transport can report a restart, and a restarted leader may have the only log that can win.
  const isNoticed = world.capabilities.peerStatus !== 'none' && node?.status().role !== 'leader'
  if (outage === 'restart' && !isNoticed) return SLOW_RESUME_MS
  return RESUME_MS + RESUME_ROUND_TRIPS * roundTripMs
}

async function restart(host: Host, afterMs: number): Promise<void> {
  host.crash()
  await host.world.clock.sleep(afterMs)
  host.start()
}
