/** A gRPC client for admin requests, so that tests do not depend on etcdctl. */
import {
  codecOf,
  codecsOf,
  fromBigInt,
  type Init,
  type Int64,
  toUnsigned,
} from '@coracle/etcd-protocol'
import {
  AlarmRequest_AlarmAction as Action,
  type Member as WireMember,
  type Methods,
} from '@coracle/etcd-protocol/wire'
import { Client, credentials, type ServiceError } from '@grpc/grpc-js'

export interface Member {
  /** The member ID in hexadecimal. */
  readonly id: string
  readonly name: string
  readonly peerURLs: readonly string[]
  readonly clientURLs: readonly string[]
  readonly isLearner: boolean
}

export interface Alarm {
  readonly id: string
  readonly alarm: number
}

/**
 * An admin client. Failed calls reject with a gRPC error whose message ends with the etcd error
 * string.
 */
export interface Admin extends Disposable {
  members(): Promise<readonly Member[]>
  add(
    peerUrls: string | readonly string[],
    options?: { readonly isLearner?: boolean },
  ): Promise<Member>
  remove(id: string): Promise<readonly Member[]>
  update(id: string, peerUrls: string | readonly string[]): Promise<readonly Member[]>
  promote(id: string): Promise<readonly Member[]>
  moveLeader(id: string): Promise<void>
  defragment(): Promise<void>
  alarms(): Promise<readonly Alarm[]>
  raise(id: string, alarm: number): Promise<void>
  disarm(alarm: Alarm): Promise<void>
  /** Deletes all keys with the prefix, which must end in a slash. */
  deletePrefix(prefix: `${string}/`): Promise<void>
  compact(revision: number): Promise<void>
  /** Downloads a snapshot, including its digest. */
  snapshot(): Promise<Uint8Array>
  lock(name: string): Promise<string>
  unlock(key: string): Promise<void>
}

export function adminOf(address: string): Admin {
  const client = new Client(address, credentials.createInsecure(), {
    'grpc.use_local_subchannel_pool': 1,
    'grpc.max_receive_message_length': -1,
  })
  const call = <Path extends keyof Methods>(
    path: Path,
    request: Init<Methods[Path]['request']>,
  ): Promise<Methods[Path]['response']> => {
    const { requests, responses } = codecsOf(path)
    return new Promise((resolve, reject) => {
      client.makeUnaryRequest(
        `/${path}`,
        (message: typeof request) => Buffer.from(requests.encode(message)),
        (bytes: Uint8Array) => responses.decode(bytes),
        request,
        { deadline: Date.now() + 15_000 },
        (error: ServiceError | null, answer) =>
          error === null && answer !== undefined ? resolve(answer) : reject(error as Error),
      )
    })
  }
  const alarm = async (request: Init<Methods['etcdserverpb.Maintenance/Alarm']['request']>) => {
    const { alarms } = await call('etcdserverpb.Maintenance/Alarm', request)
    return alarms.map(({ memberID, alarm: type }) => ({ id: hex(memberID), alarm: type }))
  }
  return {
    async members() {
      const request = { linearizable: true }
      return (await call('etcdserverpb.Cluster/MemberList', request)).members.map(memberOf)
    },
    async add(peerUrls, { isLearner = false } = {}) {
      const request = { peerURLs: [peerUrls].flat(), isLearner }
      const { member } = await call('etcdserverpb.Cluster/MemberAdd', request)
      return memberOf(member!)
    },
    async remove(id) {
      const request = { ID: wireId(id) }
      return (await call('etcdserverpb.Cluster/MemberRemove', request)).members.map(memberOf)
    },
    async update(id, peerUrls) {
      const request = { ID: wireId(id), peerURLs: [peerUrls].flat() }
      return (await call('etcdserverpb.Cluster/MemberUpdate', request)).members.map(memberOf)
    },
    async promote(id) {
      const request = { ID: wireId(id) }
      return (await call('etcdserverpb.Cluster/MemberPromote', request)).members.map(memberOf)
    },
    async moveLeader(id) {
      await call('etcdserverpb.Maintenance/MoveLeader', { targetID: wireId(id) })
    },
    async defragment() {
      await call('etcdserverpb.Maintenance/Defragment', {})
    },
    alarms: () => alarm({}),
    async raise(id, type) {
      await alarm({ action: Action.ACTIVATE, memberID: wireId(id), alarm: type })
    },
    async disarm({ id, alarm: type }) {
      await alarm({ action: Action.DEACTIVATE, memberID: wireId(id), alarm: type })
    },
    async deletePrefix(prefix) {
      // The range ends at `0`, which is the ASCII character after `/`.
      const range = { key: Buffer.from(prefix), range_end: Buffer.from(`${prefix.slice(0, -1)}0`) }
      await call('etcdserverpb.KV/DeleteRange', range)
    },
    async compact(revision) {
      await call('etcdserverpb.KV/Compact', { revision })
    },
    async snapshot() {
      const responses = codecOf('etcdserverpb.SnapshotResponse')
      const stream = client.makeServerStreamRequest(
        '/etcdserverpb.Maintenance/Snapshot',
        () => Buffer.alloc(0),
        (bytes: Uint8Array) => responses.decode(bytes),
        {},
      )
      const blobs: Uint8Array[] = []
      for await (const { blob } of stream as AsyncIterable<{ blob: Uint8Array }>) blobs.push(blob)
      return new Uint8Array(Buffer.concat(blobs))
    },
    async lock(name) {
      const { key } = await call('v3lockpb.Lock/Lock', { name: Buffer.from(name) })
      return new TextDecoder().decode(key)
    },
    async unlock(key) {
      await call('v3lockpb.Lock/Unlock', { key: Buffer.from(key) })
    },
    [Symbol.dispose]: () => client.close(),
  }
}

function memberOf({ ID, name, peerURLs, clientURLs, isLearner }: WireMember): Member {
  return { id: hex(ID), name, peerURLs, clientURLs, isLearner }
}

function hex(id: Int64): string {
  return toUnsigned(id).toString(16)
}

function wireId(id: string): Int64 {
  return fromBigInt(BigInt(`0x${id}`))
}
