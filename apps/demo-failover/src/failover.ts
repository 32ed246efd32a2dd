/** The steps of the demo: write, kill the leader, verify, restart, compare. */
import { agreedLeader } from '@coracle/server/processes'
import { until } from '@coracle/tooling-test-support'
import pMap from 'p-map'
import type { DemoCluster, DemoMember } from './cluster.ts'
import type { Output } from './output.ts'
import { createWriter, type Writer } from './writer.ts'

export interface Figures {
  /** Number of acknowledged writes. */
  readonly acknowledged: number
  /** Time from killing the leader until a newly sent write is acknowledged. */
  readonly failoverMs: number
}

const KEYS = 1_000
const WRITERS = 50
/** Number of writes sent during the failover step. */
const KEYS_DURING_FAILOVER = 200

/** Runs the demo steps. Rejects on the first failed check. */
export async function failover(cluster: DemoCluster, output: Output): Promise<Figures> {
  const { members } = cluster
  const writer = createWriter(members.map(({ client }) => client))
  await output.step(`Write ${KEYS} keys, through all three members`, (progress) =>
    writeKeys(writer, progress),
  )
  const { leader, failoverMs } = await output.step('Kill the leader with SIGKILL, under load', () =>
    killLeader(cluster, writer),
  )
  const survivors = members.filter((member) => member !== leader)
  await output.step('Verify every acknowledged write on both survivors', () =>
    verify(survivors, writer),
  )
  await output.step(`Restart ${leader.name}, and let it catch up`, () => restart(leader, survivors))
  await output.step('Compare all three members', () => compare(members, writer))
  return { acknowledged: writer.acknowledged.size, failoverMs }
}

async function writeKeys(
  writer: Writer,
  progress: (text: string) => void,
): Promise<{ shows: string }> {
  const started = performance.now()
  const write = async (i: number): Promise<void> => {
    await writer.put(`demo/${String(i).padStart(4, '0')}`, `value ${i}`)
    if (i % 50 === 0) progress(`${writer.acknowledged.size} of ${KEYS}`)
  }
  await pMap(Array(KEYS).keys(), write, { concurrency: WRITERS })
  const elapsedMs = performance.now() - started
  const rate = Math.round((KEYS / elapsedMs) * 1_000)
  return {
    shows: `${writer.acknowledged.size} acknowledged in ${Math.round(elapsedMs)} ms: ${rate} puts/s by ${WRITERS} clients`,
  }
}

async function killLeader(
  cluster: DemoCluster,
  writer: Writer,
): Promise<{ leader: DemoMember; failoverMs: number; shows: string }> {
  const leader = await findLeader(cluster)
  const retriesBefore = writer.retries
  // Some of these writes are in flight when the leader dies: their outcome is unknown.
  let killedAt = 0
  let firstAt = Number.POSITIVE_INFINITY
  const write = async (i: number): Promise<void> => {
    if (i === WRITERS * 2) {
      leader.process.kill('SIGKILL')
      killedAt = performance.now()
    }
    const isAfter = killedAt > 0
    await writer.put(`demo/failover/${String(i).padStart(4, '0')}`, `value ${i}`)
    if (isAfter) firstAt = Math.min(firstAt, performance.now())
  }
  await pMap(Array(KEYS_DURING_FAILOVER).keys(), write, { concurrency: WRITERS })
  const failoverMs = firstAt - killedAt
  const successor = await findLeader(cluster)
  if (successor === leader) throw new Error(`${leader.name} was killed but is still the leader`)
  return {
    leader,
    failoverMs,
    shows: `${successor.name} replaced ${leader.name}. The next write was acknowledged after ${Math.round(failoverMs)} ms; ${writer.retries - retriesBefore} failed attempts were retried`,
  }
}

function findLeader({ members }: DemoCluster): Promise<DemoMember> {
  return until('the responding members agree on a leader', () => agreedLeader(members))
}

async function verify(
  survivors: readonly DemoMember[],
  { acknowledged }: Writer,
): Promise<{ shows: string }> {
  for (const { name, client } of survivors) {
    const { pairs } = await client.range({ prefix: 'demo/' })
    const found = new Map(pairs.map(({ keyText, text }) => [keyText, text]))
    for (const [key, value] of acknowledged)
      if (found.get(key) !== value)
        throw new Error(
          `${key} was acknowledged as "${value}", but ${name} has ${found.has(key) ? `"${found.get(key)}"` : 'lost it'}`,
        )
  }
  return { shows: `${acknowledged.size} acknowledged, ${acknowledged.size} found, 0 lost` }
}

async function restart(
  leader: DemoMember,
  survivors: readonly DemoMember[],
): Promise<{ shows: string }> {
  const started = performance.now()
  await leader.restart()
  const readyMs = performance.now() - started
  const goals = await Promise.all(survivors.map(({ client }) => client.status()))
  const goal = Math.max(...goals.map(({ revision }) => revision))
  await until(`${leader.name} has reached revision ${goal}`, async () => {
    const { revision } = await leader.client.status().catch(() => ({ revision: 0 }))
    return revision >= goal ? revision : null
  })
  const caughtUpMs = performance.now() - started
  return {
    shows: `ready after ${Math.round(readyMs)} ms, caught up to revision ${goal} after ${Math.round(caughtUpMs)} ms`,
  }
}

async function compare(members: readonly DemoMember[], writer: Writer): Promise<{ shows: string }> {
  const statuses = await Promise.all(members.map(({ client }) => client.status()))
  const revision = Math.min(...statuses.map((status) => status.revision))
  const hashes = await Promise.all(
    members.map(({ client }) => client.raw.call('etcdserverpb.Maintenance/HashKV', { revision })),
  )
  const [first] = hashes
  const differs = hashes.findIndex(({ hash }) => hash !== first?.hash)
  if (differs > 0)
    throw new Error(
      `at revision ${revision}, ${members[differs]?.name} has a different state than ${members[0]?.name}`,
    )
  await verify(members, writer)
  return { shows: `the same hash ${first?.hash} at revision ${revision} on all three` }
}
