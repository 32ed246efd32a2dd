/** Fault injection. Each fault function resolves once the fault has been cleared. */
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import type { Members } from '@coracle/etcd-client'
import { builtProgram } from '@coracle/tooling-processes'
import { save } from './backups.ts'
import { type Cluster, withSingleMember } from './cluster.ts'
import type { History } from './load/history.ts'
import { expectEqual, list } from './load/listing.ts'
import type { Member } from './member.ts'
import { type Random, randomFrom } from './random.ts'
import type { Report } from './report.ts'
import type { SupervisedMember } from './supervised-member.ts'
import { KEPT_ENTRIES, type Target } from './target.ts'
import { until } from './until.ts'

export interface FaultContext<Kind extends Target = Target> {
  readonly cluster: Kind
  readonly random: Random
  readonly report: Report
}

export interface ServerContext extends FaultContext<Cluster> {
  readonly history: History
}

export type Fault<Context> = (context: Context) => Promise<void>
type Faults<Context = FaultContext> = Readonly<Record<string, Fault<Context>>>

/** Weighted combinations of fault types to inject concurrently. */
export type Combinations<Context> = readonly (readonly [
  weight: number,
  ...together: Faults<Context>[],
])[]

/** A fault in an embedded member: a blocked main thread, a full disk or a hung disk. */
type Mark = 'blocked' | 'full' | 'hung'
type Pair = [SupervisedMember, SupervisedMember]
type OneAndOthers = [SupervisedMember, ...SupervisedMember[]]

const PROCESS_FAULTS: Faults = {
  'one killed': (context) => killSome(context, 1),
  'some killed': (context) =>
    killSome(context, context.random.between(1, context.cluster.members.length)),
  'all killed': (context) => killSome(context, context.cluster.members.length),
  'one paused': (context) => pauseSome(context, 1),
  'some paused': (context) =>
    pauseSome(context, context.random.between(1, context.cluster.members.length + 1)),
  'one stopped': stopOne,
}

const NETWORK_FAULTS: Faults = {
  'one isolated': isolate,
  'partition between two': cutBetweenTwo,
  'one-way partition': cutOneWay,
  'slow links': slowAll,
}

/** Combines the shared faults with `exclusive` faults, which require all other members to be healthy. */
export function combinationsWith<Context extends FaultContext>(
  exclusive: Faults<Context>,
): Combinations<Context> {
  return [
    [2, { ...exclusive, 'partition until the log is gone': leaveBehind }],
    [3, NETWORK_FAULTS],
    [4, PROCESS_FAULTS],
    [2, NETWORK_FAULTS, PROCESS_FAULTS],
  ]
}

export const SERVER_COMBINATIONS: Combinations<ServerContext> = combinationsWith({
  'one replaced': replaceOne,
  'restored elsewhere': restoreElsewhere,
})

const EMBEDDED_FAULTS: Faults = {
  'main threads blocked': (context) => markSome(context, 'blocked'),
  'disks full': (context) => markSome(context, 'full'),
  'disks hung': (context) => markSome(context, 'hung'),
}

export const EMBEDDED_COMBINATIONS: Combinations<ServerContext> = [
  ...SERVER_COMBINATIONS,
  [3, EMBEDDED_FAULTS],
  [1, EMBEDDED_FAULTS, NETWORK_FAULTS],
  [1, { 'leader blocked until it is replaced': (context) => markLeader(context, 'blocked') }],
  [1, { 'leader hung until it is replaced': (context) => markLeader(context, 'hung') }],
]

/** Injects one fault or two concurrent faults. `only` filters faults by name substring. */
export async function injectFaults<Context extends FaultContext>(
  context: Context,
  combinations: Combinations<Context>,
  only: string,
): Promise<void> {
  const { random, report } = context
  const lines = combinations
    .map(([weight, ...together]) => ({
      weight,
      names: together.map((faults) => Object.keys(faults).filter((name) => name.includes(only))),
      together,
    }))
    .filter(({ names }) => names.every((each) => each.length > 0))
  if (lines.length === 0) throw new RangeError(`no fault has a name with "${only}"`)
  const { names, together } = random.pick(
    lines.flatMap((line) => Array.from({ length: line.weight }, () => line)),
  )
  await Promise.all(
    together.map(async (faults, i) => {
      const name = random.pick(names[i] ?? [])
      report.count(`faults: ${name}`)
      // Give each fault its own PRNG, because the number of values it consumes depends on timing.
      await faults[name]?.({ ...context, random: randomFrom(random.between(0, 2 ** 32)) })
    }),
  )
}

async function killSome({ cluster, random, report }: FaultContext, count: number): Promise<void> {
  const victims = random.shuffled(cluster.members).slice(0, count)
  const awayMs = victims.map(() => random.between(0, 4_000))
  report.log(`${namesOf(victims)} killed`)
  await Promise.all(
    victims.map(async (member, i) => {
      await member.kill()
      await setTimeout(awayMs[i])
      report.log(`${member.name} started again`)
      member.start()
    }),
  )
}

async function pauseSome({ cluster, random, report }: FaultContext, count: number): Promise<void> {
  const victims = random.shuffled(cluster.members).slice(0, count)
  const forMs = random.between(200, 8_000)
  report.log(`${namesOf(victims)} paused for ${forMs} ms`)
  for (const member of victims) member.pause()
  await setTimeout(forMs)
  for (const member of victims) member.resume()
  report.log(`${namesOf(victims)} resumed`)
}

/** Creates the file that triggers a fault in an embedded member, until the result is disposed. */
async function mark({ plan }: SupervisedMember, fault: Mark): Promise<AsyncDisposable> {
  const file = `${plan.dataDir}.${fault}`
  await writeFile(file, '')
  return { [Symbol.asyncDispose]: () => rm(file) }
}

async function markSome({ cluster, random, report }: FaultContext, fault: Mark): Promise<void> {
  const victims = random.shuffled(cluster.members).slice(random.between(0, cluster.members.length))
  await Promise.all(
    victims.map(async (member) => {
      const forMs = random.between(200, 10_000)
      report.log(`${member.name} ${fault} for ${forMs} ms`)
      await using _ = await mark(member, fault)
      await setTimeout(forMs)
    }),
  )
}

async function markLeader({ cluster, report }: ServerContext, fault: Mark): Promise<void> {
  const findLeader = (members: readonly Member[]): Promise<Member> =>
    until(`one of ${namesOf(members)} leads`, async () => {
      const statuses = await Promise.all(members.map(({ client }) => client.status()))
      return members[statuses.findIndex(({ leader, memberId }) => leader === memberId)] ?? null
    })
  const leader = await findLeader(cluster.members)
  report.log(`the leader ${leader.name} ${fault}`)
  await using _ = await mark(leader, fault)
  await findLeader(cluster.members.filter((member) => member !== leader))
}

async function stopOne({ cluster, random, report }: FaultContext): Promise<void> {
  const member = random.pick(cluster.members)
  const awayMs = random.between(0, 4_000)
  report.log(`${member.name} receives SIGTERM`)
  await member.stop()
  report.log(`${member.name} stopped`)
  await setTimeout(awayMs)
  member.start()
}

/** Returns the steps of a rolling upgrade, a rollback and a second upgrade. */
export function upgradeSteps<Kind extends Target>(
  { cluster, random }: FaultContext<Kind>,
  earlierProgram: string | null,
  change: (
    member: Kind['members'][number],
    program: string | undefined,
    context: FaultContext<Kind>,
  ) => Promise<void>,
): Fault<FaultContext<Kind>>[] {
  const programs = earlierProgram === null ? [] : [undefined, earlierProgram, undefined]
  return programs.flatMap((program) =>
    random
      .shuffled(cluster.members)
      .map((member) => (context: FaultContext<Kind>) => change(member, program, context)),
  )
}

/**
 * Restarts one member on the earlier release's `program`, or on the current version. The member is
 * sometimes killed, so that one release replays the log that the other has written.
 */
export async function changeRelease(
  member: SupervisedMember,
  program: string | undefined,
  { random, report }: FaultContext,
): Promise<void> {
  await (random.pick([true, false]) ? member.kill() : member.stop())
  member.install(program)
  member.start()
  const change = program === undefined ? 'upgraded' : 'rolled back'
  report.log(`${member.name} ${change}`)
  report.count(`members ${change}`)
}

async function isolate({ cluster, random, report }: FaultContext): Promise<void> {
  const [victim, ...others] = random.shuffled(cluster.members) as OneAndOthers
  report.log(`${victim.name} isolated`)
  await healLater(cutOff(cluster, victim, others), random, report)
}

function cutOff(
  { links }: Target,
  victim: SupervisedMember,
  others: readonly SupervisedMember[],
): (() => void)[] {
  return others.flatMap(({ name }) => [links.cut(victim.name, name), links.cut(name, victim.name)])
}

/**
 * Time for members to close an unresponsive connection. Until then, a partitioned link buffers
 * entries for later delivery.
 */
const SILENCE_MS = 5_000

/**
 * Isolates a member while the others compact their logs. This forces a snapshot
 * transfer regardless of load.
 */
export async function leaveBehind({ cluster, random, report }: FaultContext): Promise<void> {
  const [victim, ...others] = random.shuffled(cluster.members) as OneAndOthers
  report.log(`${victim.name} isolated until the others have compacted their logs`)
  const ways = cutOff(cluster, victim, others)
  await setTimeout(SILENCE_MS)
  await compactLogs(others)
  for (const heal of ways) heal()
  report.log('network healed')
}

/** Makes the members discard the entries that an absent member needs next. */
export async function compactLogs(members: readonly SupervisedMember[]): Promise<void> {
  for (const member of members)
    await until(`${member.name} has compacted its log`, async () => {
      await Promise.all(Array.from({ length: KEPT_ENTRIES }, () => member.client.put('ahead', '')))
      await member.compactLog(30_000)
      return true
    })
}

async function cutBetweenTwo({ cluster, random, report }: FaultContext): Promise<void> {
  const [one, two] = random.shuffled(cluster.members) as Pair
  report.log(`network partition: ${one.name} and ${two.name}`)
  const { links } = cluster
  await healLater([links.cut(one.name, two.name), links.cut(two.name, one.name)], random, report)
}

async function cutOneWay({ cluster, random, report }: FaultContext): Promise<void> {
  const [from, to] = random.shuffled(cluster.members) as Pair
  report.log(`network partition: ${from.name} to ${to.name}`)
  await healLater([cluster.links.cut(from.name, to.name)], random, report)
}

async function slowAll({ cluster, random, report }: FaultContext): Promise<void> {
  const delayMs = random.between(10, 300)
  report.log(`a latency of ${delayMs} ms between all members`)
  const names = cluster.members.map(({ name }) => name)
  const ways = names.flatMap((from) => names.map((to) => cluster.links.slow(from, to, delayMs)))
  await healLater(ways, random, report)
}

async function healLater(
  ways: readonly (() => void)[],
  random: Random,
  report: Report,
): Promise<void> {
  await setTimeout(random.between(1_000, 10_000))
  for (const heal of ways) heal()
  report.log('network healed')
}

export async function loseDisk(member: SupervisedMember, report: Report): Promise<void> {
  report.log(`${member.name} lost its disk`)
  await member.kill()
  await rm(member.plan.dataDir, { recursive: true })
}

/** Disk loss: the member is removed, and a new one replaces it. */
async function replaceOne({ cluster, random, report }: ServerContext): Promise<void> {
  const member = random.pick(cluster.members)
  const others = cluster.members.filter((each) => each !== member)
  const { client, name, peerUrl } = member
  const { memberId } = await until(`${name} returns its id`, () => client.status())
  await loseDisk(member, report)
  const elsewhere = (): Members => random.pick(others).client.members
  if (cluster.isEmbedded) {
    // The cluster replaces the old member automatically.
    member.start()
    return
  }
  // A failed request may still have been applied, so check the member list before retrying.
  await until(`${name} is removed`, async () => {
    const { members } = await elsewhere().list()
    if (members.every(({ id }) => id !== memberId)) return true
    await elsewhere().remove(memberId)
    return false
  })
  await until(`${name} is added again`, async () => {
    const { members } = await elsewhere().list()
    if (members.some(({ peerUrls }) => peerUrls.includes(peerUrl))) return true
    await elsewhere().add([peerUrl])
    return false
  })
  member.start({ flags: ['--initial-cluster-state=existing'] })
  report.log(`${name} joined with an empty disk`)
}

/** Restores a snapshot into a separate cluster and compares its data with the original. */
export async function restoreElsewhere({
  cluster,
  history,
  random,
  report,
}: ServerContext): Promise<void> {
  using _ = history.pin()
  const { name, client } = random.pick(cluster.members)
  const backup = { program: builtProgram('main'), file: join(cluster.directory, 'backup.db') }
  const revision = await until(`${name} returns a snapshot`, () => save(client, backup))
  report.log(`a snapshot of ${name} at revision ${revision} restored elsewhere`)
  // Read at the snapshot revision, because leases continue to expire in the restored cluster.
  const options = { revision, timeoutMs: 60_000 }
  expectEqual('a restored snapshot is complete', {
    expected: await list(client, '', options),
    found: await withSingleMember({ directory: cluster.directory, backup }, (copy) =>
      list(copy, '', options),
    ),
  })
  await rm(backup.file)
  report.count('snapshots restored completely')
}

function namesOf(members: readonly SupervisedMember[]): string {
  return members.map(({ name }) => name).join(' and ')
}
