import { succeeds } from '../harness/requests.ts'
import type { Deployment } from './deployment.ts'
import { REQUEST_MS } from './plan.ts'

const EXPENSIVE_MS = 20
const CHEAP_MS = 0.02
/** This is about the number of expensive commands that the leader admits at once. */
const CHEAP_BURST = 120
/** Applying this many expensive commands would take three request timeouts. */
const EXPENSIVE_BURST = (3 * REQUEST_MS) / EXPENSIVE_MS

/**
 * Sends the leader a steady load of expensive commands, a burst of cheap ones, and then an overload of
 * expensive ones. The leader must drop the excess, or other clients' writes would time out behind it.
 */
export async function sendMixedCosts(deployment: Deployment): Promise<void> {
  const { world, victim, invariants } = deployment
  const write = (): Promise<boolean> =>
    invariants.track((number) => succeeds(victim.propose(number)), victim)
  setCost(deployment, EXPENSIVE_MS)
  for (let elapsedMs = 0; elapsedMs < REQUEST_MS; elapsedMs += 1.5 * EXPENSIVE_MS) {
    world.spawn(write())
    await world.clock.sleep(1.5 * EXPENSIVE_MS)
  }
  await write()
  setCost(deployment, CHEAP_MS)
  await Promise.all(Array.from({ length: CHEAP_BURST }, write))
  setCost(deployment, EXPENSIVE_MS)
  await Promise.all(Array.from({ length: EXPENSIVE_BURST }, write))
  await world.clock.sleep(REQUEST_MS)
}

function setCost({ world, hosts }: Deployment, commandMs: number): void {
  for (const host of hosts) host.beforeApply = (count) => world.clock.sleep(count * commandMs)
}
