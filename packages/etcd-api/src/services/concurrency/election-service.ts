/** v3electionpb.Election: the candidate at the head of the election's queue is the leader. */
import { type Init, toSafeInteger } from '@coracle/etcd-protocol'
import * as wire from '@coracle/etcd-protocol/wire'
import type { Call } from '../call/call.ts'
import type { ServiceContext } from '../context/context.ts'
import { type Method, serverStream, unary } from '../context/method.ts'
import * as errors from '../../protocol/errors.ts'
import { keyValue } from '../../protocol/key-value.ts'
import { watchKeys } from './watch-keys.ts'
import type { KvCalls } from './kv-calls.ts'
import { prefixRange, type OwnerQueue, withSuffix } from './owner-queue.ts'

export function electionService(
  context: ServiceContext,
  queue: OwnerQueue,
  kv: KvCalls,
): Record<string, Method> {
  return {
    Campaign: unary((request: wire.CampaignRequest, call: Call) =>
      campaign(queue, kv, request, call),
    ),
    Proclaim: unary(({ leader, value }: wire.ProclaimRequest, call: Call) => {
      if (!leader) throw errors.leaderMissing
      return proclaimWithLease(queue, kv, { leader, value }, call)
    }),
    Leader: unary(
      async ({ name }: wire.LeaderRequest, call: Call): Promise<Init<wire.LeaderResponse>> => {
        const { header, kv: first } = await queue.head(name, call)
        if (first === null) throw errors.electionNoLeader
        return { header, kv: first }
      },
    ),
    Observe: serverStream(({ name }: wire.LeaderRequest, call: Call) =>
      observe(context, queue, name, call),
    ),
    Resign: unary(
      async ({ leader }: wire.ResignRequest, call: Call): Promise<Init<wire.ResignResponse>> => {
        if (!leader) throw errors.leaderMissing
        const { header } = await kv.txn(
          {
            compare: [isUnchanged(leader)],
            success: [{ request_delete_range: { key: leader.key } }],
          },
          call,
        )
        return { header }
      },
    ),
  }
}

/**
 * Builds a condition that the leader's key still exists. It compares the create revision, so a key
 * that was deleted and recreated does not match.
 */
function isUnchanged({ key, rev }: wire.LeaderKey): Init<wire.Compare> {
  return { target: wire.Compare_CompareTarget.CREATE, key, create_revision: rev }
}

async function campaign(
  queue: OwnerQueue,
  kv: KvCalls,
  request: wire.CampaignRequest,
  call: Call,
): Promise<Init<wire.CampaignResponse>> {
  const { name, lease, value } = request
  const entry = await queue.join(name, lease, value, call)
  const leader = { name, key: entry.key, rev: entry.revision, lease: entry.lease }
  // If the client is already a candidate with this lease, update its value.
  if (!sameBytes(entry.value, value)) await proclaim(kv, leader, value, call)
  if ((await queue.untilOwner(entry, call)) === null) throw errors.electionNotLeader
  return { header: entry.header, leader }
}

/**
 * Updates the leader's value, granting a default lease if the request has none. Without a lease,
 * the key would never expire, and a crashed leader would block the election forever.
 */
async function proclaimWithLease(
  queue: OwnerQueue,
  kv: KvCalls,
  { leader, value }: { readonly leader: wire.LeaderKey; readonly value: Uint8Array },
  call: Call,
): Promise<Init<wire.ProclaimResponse>> {
  const lease = await queue.leaseOrDefault(leader.lease, call)
  return proclaim(kv, { ...leader, lease }, value, call)
}

async function proclaim(
  kv: KvCalls,
  leader: wire.LeaderKey,
  value: Uint8Array,
  call: Call,
): Promise<Init<wire.ProclaimResponse>> {
  const { key, lease } = leader
  const { succeeded, header } = await kv.txn(
    { compare: [isUnchanged(leader)], success: [{ request_put: { key, value, lease } }] },
    call,
  )
  if (!succeeded) throw errors.electionNotLeader
  return { header }
}

/**
 * Yields the current election leader, and yields again whenever the leader or its value changes.
 * Waits if there is no leader.
 */
async function* observe(
  context: ServiceContext,
  queue: OwnerQueue,
  name: Uint8Array,
  call: Call,
): AsyncGenerator<Init<wire.LeaderResponse>> {
  for (;;) {
    const { header, kv: first } = await queue.head(name, call)
    const startRevision = toSafeInteger(header?.revision) + 1
    if (first === null) {
      await untilCandidate(context, name, startRevision, call)
      continue
    }
    yield { header, kv: first }
    const single = { key: first.key, rangeEnd: new Uint8Array(0), startRevision }
    const permission = context.streamPermissions.toRead(call, single)
    for await (const event of watchKeys(context, call, single)) {
      // Restart the outer loop if the leader resigned or the caller lost permission. In the second
      // case, the next read throws the permission error.
      if (event.type === 'delete' || !permission.holds) break
      yield { header: context.header(event.kv.modRevision), kv: keyValue(event.kv) }
    }
  }
}

/**
 * Waits until a candidate joins the election. `startRevision` must directly follow the last read,
 * so that no candidate is missed.
 */
async function untilCandidate(
  context: ServiceContext,
  name: Uint8Array,
  startRevision: number,
  call: Call,
): Promise<void> {
  const { key, range_end: rangeEnd } = prefixRange(withSuffix(name, '/'))
  for await (const event of watchKeys(context, call, {
    key,
    rangeEnd,
    startRevision,
  }))
    if (event.type === 'put') return
}

function sameBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, at) => byte === b[at])
}
