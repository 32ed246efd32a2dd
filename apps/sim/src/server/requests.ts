/** The requests that clients send, and the permission that each response requires. */
import { EtcdError, peerUrlExists } from '@coracle/etcd-protocol/errors'
import { LEASE, SECRET } from './access.ts'
import { call, type Caller, type ClientPort, watch } from './client-port.ts'
import type { Check, Freshness } from './response-checker.ts'
import type { World } from './world.ts'

export interface Request {
  readonly name: string
  readonly freshness: Freshness
  send(port: ClientPort, caller: Caller, check: Check, world: World): Promise<void>
}

const read = (freshness: 'serializable' | 'linearizable'): Request => ({
  name: `${freshness} read`,
  freshness,
  async send(port, caller, check) {
    const request = { key: SECRET, serializable: freshness === 'serializable' }
    const response = await call(port, caller, 'etcdserverpb.KV/Range', request)
    if (!(response instanceof EtcdError)) check(response.header, 'secret')
  },
})

export const KEYS_OF_LEASE: Request = {
  name: 'keys of a lease',
  freshness: 'linearizable',
  async send(port, caller, check) {
    const request = { ID: LEASE, keys: true }
    const response = await call(port, caller, 'etcdserverpb.Lease/LeaseTimeToLive', request)
    if (!(response instanceof EtcdError))
      check(response.header, response.keys.length > 0 ? 'secret' : 'user')
  },
}

export const SNAPSHOT: Request = {
  name: 'snapshot',
  // A member that cannot catch up still lets an operator save its data.
  freshness: 'local after timeout',
  async send(port, caller, check) {
    const response = await call(port, caller, 'etcdserverpb.Maintenance/Snapshot', {})
    if (!(response instanceof EtcdError)) check(null, 'root')
  },
}

export const REQUESTS: readonly Request[] = [
  read('serializable'),
  read('linearizable'),
  KEYS_OF_LEASE,
  {
    name: 'watch',
    freshness: 'serializable',
    async send(port, caller, check, world) {
      const close = watch(port, caller, SECRET, ({ header, events }) =>
        check(header, events.length > 0 ? 'secret' : 'none'),
      )
      await world.sleepUpTo(2_000)
      close()
    },
  },
  {
    name: 'write',
    freshness: 'linearizable',
    // The checker authorizes a write when it is applied, by the name in its value.
    async send(port, caller, check) {
      const request = { key: SECRET, value: Buffer.from(caller) }
      const response = await call(port, caller, 'etcdserverpb.KV/Put', request)
      if (!(response instanceof EtcdError)) check(response.header, 'none')
    },
  },
  {
    name: 'membership change',
    freshness: 'linearizable',
    // The leader finds the duplicate URL after its quorum check, just before it would add the member.
    async send(port, caller, check) {
      const request = { peerURLs: port.peerUrls, isLearner: true }
      const response = await call(port, caller, 'etcdserverpb.Cluster/MemberAdd', request)
      if (response instanceof EtcdError && response.message === peerUrlExists.message)
        check(null, 'root')
    },
  },
  {
    name: 'status',
    freshness: 'serializable',
    // A member that has not caught up may report an old revision, but must list an error.
    async send(port, caller, check) {
      const response = await call(port, caller, 'etcdserverpb.Maintenance/Status', {})
      if (!(response instanceof EtcdError) && response.errors.length === 0)
        check(response.header, 'user')
    },
  },
]
