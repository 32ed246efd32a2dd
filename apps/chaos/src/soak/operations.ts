/** Administrative requests. Each function can be retried. */
import { ok } from 'node:assert/strict'
import { Readable } from 'node:stream'
import { finished } from 'node:stream/promises'
import { verifyBackups } from '@coracle/backup'
import type { EtcdClient } from '@coracle/etcd-client'
import pMap from 'p-map'
import { ROOT, TIMEOUT_MS } from './access.ts'

export async function enableAuthentication(etcd: EtcdClient): Promise<void> {
  if ((await etcd.users.list()).length === 0) await etcd.users.add(ROOT)
  await etcd.users.grantRole({ user: ROOT.name, role: 'root' })
  await etcd.auth.enable()
}

/** Transfers leadership to the next member. */
export async function rotateLeader(members: readonly EtcdClient[]): Promise<void> {
  const statuses = await Promise.all(members.map((etcd) => etcd.status()))
  const index = statuses.findIndex(({ memberId, leader }) => memberId === leader)
  const [leader, next] = [members[index], statuses[(index + 1) % members.length]]
  ok(leader && next, 'there is no leader')
  await leader.moveLeader(next.memberId)
}

export async function writeEntries(etcd: EtcdClient, length: number): Promise<void> {
  await pMap(Array.from({ length }), () => etcd.put('filler', ''), { concurrency: 100 })
}

export async function downloadSnapshot(etcd: EtcdClient): Promise<void> {
  await finished(Readable.from(etcd.snapshot({ timeoutMs: TIMEOUT_MS })).resume())
}

/** Checks that backups are still running, because a stalled agent would pass the leak check. */
export async function expectRecentBackup(archive: string): Promise<void> {
  const { problems } = await verifyBackups({ from: archive, maxAgeMs: 120_000 })
  ok(problems.length === 0, problems.join('; '))
}

export async function scrapeMetrics(url: string): Promise<void> {
  const signal = AbortSignal.timeout(TIMEOUT_MS)
  const response = await fetch(`${url.replace('https:', 'http:')}/metrics`, { signal })
  ok(response.ok, await response.text())
}
