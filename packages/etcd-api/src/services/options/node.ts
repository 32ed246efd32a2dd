import type { KvResult } from '@coracle/kv-state-machine'
import type { RaftNode } from '@coracle/raft-core'

/** The part of a RaftNode that the services use. */
export type EtcdNode = Pick<
  RaftNode<KvResult>,
  'propose' | 'read' | 'status' | 'watch' | 'changeMembership' | 'transferLeadership' | 'readLog'
>
