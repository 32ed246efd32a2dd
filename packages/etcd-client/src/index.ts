/**
 * A client for Coracle and for etcd 3.4 or later.
 *
 * @packageDocumentation
 */
export { Code } from '@coracle/etcd-protocol'
export type { Access, Auth, Permission, Roles, Users } from './admin/auth.ts'
export type { Alarm, Alarms, Maintenance, SnapshotOptions, Status } from './admin/maintenance.ts'
export type {
  AddMemberOptions,
  ListMembersOptions,
  Member,
  MemberList,
  Members,
} from './admin/members.ts'
export { ClientError, type Outcome } from './call/client-error.ts'
export type { CallOptions, ClientEvent, ClientOptions, User } from './call/options.ts'
export type { DuplexStream, RawCalls } from './call/raw.ts'
export type { EtcdClient } from './client.ts'
export type { Bytes, Keys } from './kv/keys.ts'
export type {
  CompactOptions,
  DeleteOptions,
  Kv,
  PageOptions,
  PutOptions,
  RangeOptions,
  ReadOptions,
} from './kv/kv.ts'
export type { Pair } from './kv/pair.ts'
export type { DeleteFields, LeaseId, PutFields, RangeFields, ReadFields } from './kv/requests.ts'
export type {
  DeleteAnswer,
  OperationAnswer,
  PutAnswer,
  RangeAnswer,
  TxnOutcome,
} from './kv/answers.ts'
export type { Comparison, Condition, Operation, Txn } from './kv/txn.ts'
export type { Lease } from './lease/keep-alive.ts'
export type { GrantedLease, LeaseInfo, Leases } from './lease/leases.ts'
export { etcdClient, type EtcdClientOptions } from './etcd-client.ts'
export type { ClientTls, NetworkOptions } from './network/options.ts'
export type { WatchBatch, WatchedEvent } from './watch/cursor.ts'
export type { Mirror, MirrorOptions } from './watch/mirror.ts'
export type { WatchOptions } from './watch/watch.ts'
