import { Faults } from '../harness/faults.ts'
import { Invariants } from '../harness/invariants.ts'
import { succeeds } from '../harness/requests.ts'
import { encodeWrite } from '../harness/sequence-machine.ts'
import { World } from '../operator/world.ts'
import type { Report } from '../report.ts'
import { Host, type Placement } from './host.ts'

/** The groups' write numbers must differ, so that a command in the wrong group is noticed. */
const WRITES_PER_GROUP = 10_000
const NAMES = ['a', 'ab', 'ü/节点']

/** Runs three groups with different members on four processes that share their transport and storage. */
export function simulateGroups(options: {
  readonly seed: number
  readonly traceLines: number
}): Promise<Report> {
  const { seed, traceLines } = options
  const world = new World(seed, traceLines)
  return world.run(operate(world), { seed, plan: world.plan })
}

class Group {
  readonly name: string
  readonly initialMembers: readonly Host[]
  readonly invariants: Invariants<Host>
  members: readonly Host[]
  readonly #world: World

  constructor(world: World, name: string, members: readonly Host[]) {
    const offset = WRITES_PER_GROUP * NAMES.indexOf(name)
    const size = (): number => world.random.pick([2, 2, 900])
    this.#world = world
    this.name = name
    this.members = this.initialMembers = members
    this.invariants = new Invariants(world, {
      hosts: () => this.members,
      // Two clusters in one group would show as lost writes.
      leaderView: () => null,
      write: (host, write) =>
        succeeds(host.use(name)?.node.propose(encodeWrite(offset + write, size()))),
      async read(host) {
        const member = host.use(name)
        const writes =
          (await member?.machine.read(member.node))?.map((write) => write - offset) ?? null
        if (writes?.some((write) => write < 0 || write >= WRITES_PER_GROUP))
          world.violated(
            'groups are separate',
            `${name} has applied another group's write on ${host.id}`,
          )
        return writes
      },
    })
  }

  /** Moves a member to a host that starts the group only when the leader contacts it. */
  async move(to: Host): Promise<void> {
    const old = this.#world.random.pick(this.members)
    const change = { old: old.id, replacement: to.peer }
    this.members = this.members.filter((host) => host !== old)
    this.#world.record('operator: move a member', `${this.name} from ${old.id} to ${to.id}`)
    await this.#world.eventually(`${this.name} has moved a member`, () => {
      const nodes = [...this.initialMembers, to].map(
        (host) => host.running?.members.get(this.name)?.node,
      )
      for (const host of this.members) host.use(this.name)
      const leader = nodes.find((node) => node?.status().role === 'leader')
      // A request never settles if its process crashes.
      const timeout = this.#world.sleepTimeouts(10).then(() => false)
      return Promise.race([succeeds(leader?.replaceMember(change)), timeout])
    })
    this.members = [...this.members, to]
    await this.#delete(old)
  }

  /** Deletes the group on one host after the other, while the remaining members keep calling. */
  async delete(): Promise<void> {
    for (const host of this.members) {
      await this.#delete(host)
      await this.#world.sleepTimeouts(this.#world.random.exponential(2))
    }
  }

  async #delete(host: Host): Promise<void> {
    const world = this.#world
    world.record('operator: delete', `${this.name} on ${host.id}`)
    await world.eventually(`${this.name} is deleted on ${host.id}`, () =>
      Promise.race([
        host.running?.delete(this.name) ?? false,
        world.sleepTimeouts(3).then(() => false),
      ]),
    )
    host.deleted.add(this.name)
    // A request that was routed here before the deletion.
    host.use(this.name)
  }
}

async function operate(world: World): Promise<void> {
  const { random } = world
  const placement: Placement = {
    peers: () => hosts.map(({ peer }) => peer),
    initialMembers: (name) =>
      groups[NAMES.indexOf(name)]?.initialMembers.map(({ peer }) => peer) ?? [],
  }
  const hosts: readonly Host[] = ['p', 'q', 'r', 's'].map((id) => new Host(world, id, placement))
  const groups: readonly Group[] = NAMES.map(
    (name) => new Group(world, name, random.shuffle(hosts).slice(0, 3)),
  )
  const [moved, doomed] = random.shuffle(groups) as [Group, Group]
  const faults = new Faults(world, {
    hosts: () => hosts,
    start: (host) => host.resume(),
    maxTimeouts: 6,
    extra: {
      'a group stops': async (host) =>
        world.spawn(Promise.resolve(host.running?.stop(random.pick(NAMES)))),
      async 'apply throws'(host) {
        const member = host.running?.members.get(random.pick(NAMES))
        if (member !== undefined) member.isPoisoned = true
      },
    },
  })
  for (const host of hosts) host.resume()

  const work = faults.during(async () => {
    await world.sleepTimeouts(random.whole(4, 10))
    if (random.chance(0.4))
      await moved.move(hosts.find((host) => !moved.members.includes(host)) as Host)
    await world.sleepTimeouts(random.whole(0, 6))
  }, 3)
  await Promise.all(groups.map(({ invariants }) => invariants.underLoad(() => work)))
  if (random.chance(0.5)) {
    await doomed.invariants.finish()
    await faults.during(() => doomed.delete(), 3)
  }
}
