/**
 * Members restart on an empty storage with their ID and options, and no operator takes a precaution. No
 * acknowledged write may be lost, and the cluster must serve if a majority has its data.
 */
import { Faults } from '../harness/faults.ts'
import { type Deployment, listOf } from './deployment.ts'
import type { Configuration, Host } from './host.ts'

interface Plan {
  readonly hosts: readonly Host[]
  /** The other hosts join later. */
  readonly initial: readonly Host[]
  /** The only hosts that lose their data. */
  readonly victims: readonly Host[]
  readonly survivors: readonly Host[]
  /** Whether the victims have a memory storage, so that every restart is a wipe. */
  readonly isVolatile: boolean
}

export async function runWipes(deployment: Deployment): Promise<void> {
  const { world, invariants } = deployment
  const { random } = world
  const plan = drawPlan(deployment)
  const { hosts, initial, victims, survivors } = plan
  const keepsQuorum = survivors.length > victims.length
  for (const host of victims) host.mayBeRejected = true
  const start = (host: Host): void => {
    if (!host.isUp) host.startInBackground(configurationOf(plan, host))
  }

  if (keepsQuorum && initial.length === hosts.length && random.chance(0.6)) {
    world.record('wipes: during the first start', `${victims.length} hosts`)
    for (const host of hosts)
      world.clock.after(random.exponential(world.timing.electionMs), () => start(host))
  } else await establish(deployment, plan)
  // A wiped sole initial member cannot know of its cluster until another member reaches it.
  deployment.hosts = hosts.filter((host) => !isSoleInitialVictim(plan, host))

  const faults = new Faults(world, { hosts: () => hosts, start, isWithoutDns: true })
  /** The hosts that were wiped after a write had been acknowledged. */
  const lost = new Set<Host>()
  const wipe = (host: Host): void => {
    if (invariants.acknowledged.length > 0) lost.add(host)
    if (plan.isVolatile) host.crash()
    else host.wipe()
  }
  const wipeRepeatedly = async (): Promise<void> => {
    for (let left = random.whole(1, 4); left > 0; left--) {
      await world.sleepTimeouts(random.exponential(2))
      if (random.chance(0.6)) await wipeBareMajority(deployment, plan, { wipe, start })
      else {
        const victim = random.pick(victims)
        wipe(victim)
        await world.sleepTimeouts(random.pick([0, 1, 4]) * random.next())
        start(victim)
      }
    }
    await world.sleepTimeouts(3)
  }
  await invariants.underLoad(() => faults.during(wipeRepeatedly, random.pick([1, 4, 20])))

  for (const host of hosts) start(host)
  if (keepsQuorum) await checkOutcome(deployment, plan, lost)
  else await invariants.underLoad(() => world.sleepTimeouts(10))
  deployment.hosts = keepsQuorum ? survivors : []
}

function drawPlan(deployment: Deployment): Plan {
  const { random } = deployment.world
  const hosts = [deployment.create('a'), ...deployment.createOthers()]
  const initial = hosts.slice(0, random.pick([1, 3, hosts.length, hosts.length]))
  // Several initial members that all start empty are a new cluster, so one of them keeps its data.
  const spared = random.pick(initial.length > 1 ? initial : hosts.slice(1))
  const most = random.chance(0.2) ? hosts.length - 1 : (hosts.length - 1) / 2
  const victims = random
    .shuffle(hosts.filter((host) => host !== spared))
    .slice(0, random.whole(1, most))
  const survivors = hosts.filter((host) => !victims.includes(host))
  return { hosts, initial, victims, survivors, isVolatile: random.chance(0.25) }
}

function configurationOf({ initial, hosts, victims, isVolatile }: Plan, host: Host): Configuration {
  const peers = initial.includes(host)
    ? { membership: listOf(initial) }
    : { contacts: listOf(hosts).peers }
  return isVolatile && victims.includes(host)
    ? { ...peers, isInMemory: true, hasMemoryStorage: true }
    : { ...peers, storesOwner: host.world.capabilities.storesOwner }
}

function isSoleInitialVictim({ initial, victims }: Plan, host: Host): boolean {
  return initial.length === 1 && initial.includes(host) && victims.includes(host)
}

/** Starts the initial members, adds the other hosts, and writes through every member. */
async function establish(deployment: Deployment, plan: Plan): Promise<void> {
  const { hosts, initial } = plan
  await deployment.start(hosts, (host) => configurationOf(plan, host))
  for (const host of hosts) if (!initial.includes(host)) await deployment.addMember(host)
  await deployment.invariants.checkProgress()
}

/**
 * The worst case. Only a bare majority stores the latest writes. Its victims are then wiped, and its other
 * members stop, so the running hosts are a majority that lacks those writes.
 */
async function wipeBareMajority(
  { world }: Deployment,
  { hosts, victims, survivors }: Plan,
  { wipe, start }: Record<'wipe' | 'start', (host: Host) => void>,
): Promise<void> {
  const current = world.random.shuffle(survivors)
  const lagging = current.splice(0, Math.min((hosts.length - 1) / 2, current.length - 1))
  for (const host of lagging) host.crash()
  await world.sleepTimeouts(1 + 4 * world.random.next())
  for (const host of current) host.crash()
  for (const host of victims) wipe(host)
  for (const host of [...victims, ...lagging]) start(host)
  await world.sleepTimeouts(2 + 6 * world.random.next())
  for (const host of current) start(host)
}

/** The survivors must serve. A victim may serve only if it was wiped before the first write, or never. */
async function checkOutcome(
  { world, invariants }: Deployment,
  plan: Plan,
  lost: ReadonlySet<Host>,
): Promise<void> {
  await invariants.checkProgress(plan.survivors)
  for (const host of plan.victims) {
    const mustStop = lost.has(host)
    await world.eventually(
      `${host.id} was rejected${mustStop ? '' : ', or served'}`,
      async () =>
        (host.isRejected && !host.isUp) ||
        (!mustStop && (isSoleInitialVictim(plan, host) || (await invariants.write(host)))),
    )
  }
}
