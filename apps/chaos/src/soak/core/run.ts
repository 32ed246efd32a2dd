/** Writes many times the retained data to one stack of the core packages, and records its resource usage. */
import { appendFile, mkdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { planCluster } from '@coracle/tooling-processes'
import { type Sample, SAMPLES, SAMPLES_FILE } from '../growth.ts'
import { fileSizes, MeasuredProcess } from '../measured.ts'
import { retry } from '../retry.ts'
import { OVERLOAD_COMMAND_MS } from './overload.ts'
import type { CoreCommand } from './service.ts'
import type { MemberConfig } from './stacks.ts'
import { VALUE_SIZES } from './values.ts'

type Member = MeasuredProcess<CoreCommand>

interface CoreOptions {
  readonly stack: string
  readonly directory: string
  /** The total size of the values. */
  readonly bytes: number
}

/** The third member misses the writes of these samples, which lie between the compared ones. */
const OUTAGE = [7, 8]
/** The time that the third member takes for each command, which is too long to keep up. */
const SLOW_COMMAND_MS = 1
/** Long enough for the leases to expire, and for the history to be compacted. */
const SETTLE_MS = 5_000

/** Rejects if a process exits or stops making progress. */
export async function soakCore(options: CoreOptions): Promise<void> {
  const { stack, directory, bytes } = options
  await mkdir(directory)
  const start = await planMembers(options)
  await using first = await start(0)
  await using second = await start(1)
  const failure = Promise.race([first.failure(), second.failure()])
  // Both processes exit at the end of a successful run too.
  failure.catch(() => {})
  const count = Math.ceil(bytes / SAMPLES / VALUE_SIZES.reduce((sum, size) => sum + size))

  for (let number = 1; number <= SAMPLES; number++) {
    const startedAt = performance.now()
    await using third = OUTAGE.includes(number) ? null : await start(2)
    const restart = third && { 'time: restart in ms': Math.round(performance.now() - startedAt) }
    await third?.run({ type: 'slow', commandMs: SLOW_COMMAND_MS })
    const metrics = await Promise.race([
      runSample([first, second], third, { directory, first: (number - 1) * count, count }),
      failure,
      ...(third ? [third.failure()] : []),
    ])
    if (third) metrics[third.name] = { ...metrics[third.name], ...restart }
    const sample: Sample = { time: new Date().toISOString(), cycles: number * count, metrics }
    await appendFile(join(directory, SAMPLES_FILE), `${JSON.stringify(sample)}\n`)
    console.log(`${stack}: sample ${number}/${SAMPLES}`)
  }
  await Promise.race([runOverload(first, second, options), failure])
}

/** Overloads the follower, and then the leader. */
async function runOverload(leader: Member, follower: Member, options: CoreOptions): Promise<void> {
  for (const member of [leader, follower])
    await member.run({ type: 'slow', commandMs: OVERLOAD_COMMAND_MS })
  for (const [role, member] of Object.entries({ follower, leader })) {
    await member.run({ type: 'overload' })
    const log = await readFile(join(options.directory, `${member.name}.log`), 'utf8')
    console.log(`${options.stack}: at the ${role}, ${/"overload: (.*)"/.exec(log)?.[1]}`)
  }
}

/** Returns a function that starts or restarts a member. */
async function planMembers({
  stack,
  directory,
}: CoreOptions): Promise<(index: number) => Promise<Member>> {
  const { members } = await planCluster(directory)
  const peers = members.map(({ name, peerPort }) => ({
    id: name,
    address: `127.0.0.1:${peerPort}`,
  }))
  // The path is relative to the build directory.
  const service = fileURLToPath(new URL('soak-core-service.js', import.meta.url))
  return async (index) => {
    const { name = '', peerPort = 0 } = members[index] ?? {}
    const data = join(directory, name)
    const config: MemberConfig = { stack, id: name, port: peerPort, peers, directory: data }
    const args = [service, JSON.stringify(config)]
    const member = new MeasuredProcess<CoreCommand>({ name, directory, args, disks: { data } })
    await Promise.race([member.done(), member.failure()])
    return member
  }
}

/** Each writer forwards half of the cycles to the other, so that all samples have the same load. */
async function runSample(
  [one, other]: readonly [Member, Member],
  third: Member | null,
  { directory, first, count }: { directory: string; first: number; count: number },
): Promise<Record<string, Record<string, number>>> {
  const members = third ? [one, other, third] : [one, other]
  const cpuMsBefore = members.map((member) => member.cpuMs())
  const write = async (writer: Member, leader: Member, from: number, to: number): Promise<void> => {
    await Promise.all(members.map((member) => member.run({ type: 'lead', leader: leader.name })))
    const writing = writer.run({ type: 'write', first: first + from, count: to - from })
    await Promise.all([writing, leader.run({ type: 'backup' })])
  }
  await write(one, other, 0, count >> 1)
  await write(other, one, count >> 1, count)
  for (const member of members) await member.run({ type: 'read' })
  await setTimeout(SETTLE_MS)

  const metrics: Record<string, Record<string, number>> = {}
  for (const [index, member] of members.entries()) {
    const cpuMs = member.cpuMs() - (cpuMsBefore[index] ?? 0)
    const { 'heap bytes': heapBytes = 0, ...others } = await member.measure()
    const logs = await retry('measure the files', async () =>
      fileSizes(join(directory, member.name), /LOG$|MANIFEST/),
    )
    metrics[member.name] = {
      ...others,
      'heap bytes: with values': heapBytes,
      'resident bytes': member.residentBytes(),
      'disk bytes: LOG and manifest': logs.reduce((sum, size) => sum + size, 0),
      'time: CPU per write in µs': Math.round((1_000 * cpuMs) / (count * VALUE_SIZES.length)),
    }
  }
  return metrics
}
