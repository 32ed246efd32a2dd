/**
 * The sixth rule of design/groups.md: without requests, background work ends. Every group then has all its
 * members up to date, or the status names it.
 */
import type { Deployment } from './deployment.ts'
import { type Host, RECOVERY_TIMEOUTS } from './host.ts'

/** Longer than a slow load, an idle period and the probation of a preferred leader together. */
const REST_MS = 15_000
/** Also covers the regular comparison of unloaded replicas. */
const LONG_REST_MS = 65_000

export async function awaitRest({ world, hosts }: Deployment): Promise<void> {
  const { clock, random } = world
  if (hosts.some(({ mayUnload }) => mayUnload)) {
    const holder = random.pick(hosts)
    const [name] = random.chance(0.3) ? (holder.running?.list() ?? []) : []
    using _ = name === undefined ? null : await holder.call('hold', (host) => host.hold(name))
    const restMs = random.chance(0.1) ? LONG_REST_MS : REST_MS
    // A host keeps retrying the groups that its status names.
    const isAtRest = (): boolean =>
      hosts.every(({ lastLoadMs }) => clock.now - lastLoadMs > (areReady(hosts) ? restMs : REST_MS))
    await world.eventually('no replica is loaded any more', isAtRest, 2 * RECOVERY_TIMEOUTS)
  }
  const isReported = (host: Host): boolean =>
    (host.running?.list() ?? []).every(
      (name) => isComplete(hosts, host, name) || isNamed(hosts, name),
    )
  await world.eventually(
    'the status names every incomplete group',
    () => hosts.every(isReported),
    RECOVERY_TIMEOUTS,
  )
}

/** Whether the manual lets a rolling restart continue. */
export function areReady(hosts: readonly Host[]): boolean {
  return hosts.every(({ running }) => {
    if (running === null) return false
    const { peers, starting, leaderless, failed, degraded } = running.status()
    const problems = starting + leaderless.length + failed.length + degraded
    return problems === 0 && peers.every(({ state }) => state === 'up')
  })
}

function isComplete(hosts: readonly Host[], host: Host, name: string): boolean {
  const own = host.statusOf(name)
  const upToDate = hosts
    .flatMap((each) => each.statusOf(name) ?? [])
    .filter(({ lastIndex }) => lastIndex === own?.lastIndex)
  return own?.membership.peers.every(({ id }) => upToDate.some((each) => each.id === id)) ?? false
}

function isNamed(hosts: readonly Host[], name: string): boolean {
  return hosts.some(({ running }) => {
    const { leaderless = [], degradedGroups = [] } = running?.status() ?? {}
    return leaderless.includes(name) || degradedGroups.includes(name)
  })
}
