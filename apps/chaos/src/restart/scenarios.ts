/** Ways to bring back a stopped member. Each resolves when the member is a ready voter again. */
import { randomBytes } from 'node:crypto'
import { rm } from 'node:fs/promises'
import { setTimeout } from 'node:timers/promises'
import type { Cluster } from '../cluster.ts'
import type { Member } from '../member.ts'
import { until } from '../until.ts'

export interface Scene {
  readonly links: Cluster['links']
  readonly stopped: Member
  readonly healthy: readonly [Member, ...Member[]]
}

/** Long enough for the Go client to reconnect, and for a held request to time out. */
const PARTITION_MS = 15_000
/** The proxy delays each chunk of up to 64 KiB, so the transfer takes at least 20 s. */
const CHUNK_DELAY_MS = 100
const DATA_MEGABYTES = 14
const TRANSFER_TIMEOUT_MS = 180_000
/**
 * By then, the Go client's own connection timeouts have raised its backoff to about 4 s. If the member
 * closes connections early, the backoff exceeds the client's request timeout.
 */
const QUORUM_LOSS_MS = 90_000

export const SCENARIOS: Readonly<Record<string, (scene: Scene) => Promise<void>>> = {
  'ordinary restart': ({ stopped }) => stopped.restart(),
  'restart behind a partition': restartPartitioned,
  'replacement over a slow link': replaceSlowly,
}

async function restartPartitioned({ links, stopped, healthy }: Scene): Promise<void> {
  const heals = healthy.flatMap(({ name }) => [
    links.cut(name, stopped.name),
    links.cut(stopped.name, name),
  ])
  await startUntilLive(stopped)
  await setTimeout(PARTITION_MS)
  for (const heal of heals) heal()
  await stopped.ready()
}

/** Follows the manual: removes the member, and adds a learner that is promoted automatically. */
async function replaceSlowly({ links, stopped, healthy }: Scene): Promise<void> {
  const { members } = healthy[0].client
  const find = async () =>
    (await members.list()).members.find(({ peerUrls }) => peerUrls.includes(stopped.peerUrl))
  await rm(stopped.plan.dataDir, { recursive: true })
  await until(`${stopped.name} is removed`, async () => {
    const old = await find()
    if (old !== undefined) await members.remove(old.id)
    return true
  })
  await until(
    `${stopped.name} is added again`,
    async () => (await find()) ?? (await members.add([stopped.peerUrl], { autoPromote: true })),
  )
  const heals = healthy.map(({ name }) => links.slow(name, stopped.name, CHUNK_DELAY_MS))
  stopped.start({ flags: ['--initial-cluster-state=existing'] })
  const isVoter = async (): Promise<boolean> => (await find())?.isLearner === false
  await until(`${stopped.name} is promoted`, isVoter, TRANSFER_TIMEOUT_MS)
  await stopped.ready()
  for (const heal of heals) heal()
}

/** Leaves one starting member. Returns a function that ends the outage once it has lasted long enough. */
export async function loseQuorum({ stopped, healthy }: Scene): Promise<() => Promise<void>> {
  await Promise.all([stopped, ...healthy].map((member) => member.stop()))
  await startUntilLive(stopped)
  const outage = setTimeout(QUORUM_LOSS_MS)
  return async () => {
    await outage
    healthy[0].start()
    await stopped.ready()
  }
}

async function startUntilLive(member: Member): Promise<void> {
  member.start()
  await until(`${member.name} is live`, async () => (await fetch(`${member.url}/livez`)).ok)
}

/** Writes the data that a replacement has to receive. */
export async function fill({ client }: Member): Promise<void> {
  for (let count = 0; count < DATA_MEGABYTES; count++)
    await until('a value is written', () => client.put(`data/${count}`, randomBytes(1_000_000)))
}
