/**
 * The classes and module variables that need not work across copies of their library. Add a name only
 * if one of the reasons below applies. Otherwise, brand the class with `brandClass`, or keep the
 * state in an object that the caller passes in.
 */

/** Only the copy that created an object tests its class, or looks it up. */
const PRIVATE = {
  backup: ['CompactedError', 'Conflict', 'HistoryError', 'RevisionConflict'],
  cluster: ['dropped', 'main'],
  'etcd-api': ['FieldError', 'JsonError', 'LongResponse'],
  'etcd-client': ['idleWatches', 'trusted'],
  'grpc-server': ['delayed', 'Http2Error', 'waiting'],
  'kv-state-machine': ['dropped', 'guards', 'KeyList', 'STORED'],
  'raft-core': ['DiscardedSnapshotError', 'named', 'ObsoleteMoveError', 'states'],
  replica: ['DRAFT', 'Draft', 'HOLE', 'NEEDS_COPY', 'TooLarge'],
  simulator: ['DiskCorruption', 'DiskFailure'],
  'storage-file': ['abandonedReaders'],
  'storage-level': ['abandonedReaders'],
  tables: [
    'BinaryKeyError',
    'Context',
    'frames',
    'InvalidExpiryError',
    'InvariantError',
    'MalformedEntryError',
    'overlays',
    'reruns',
    'STALE',
    'TableSet',
  ],
  'transport-tcp': ['HangUp', 'ProtocolError'],
}

/** Caches, buffers and other state of which a second instance costs only time or memory. */
const INDEPENDENT = {
  // The cluster orders the lock requests of two copies, as it does for two processes.
  coordination: ['adapters', 'queues'],
  'etcd-api': ['plans'],
  'etcd-client': ['listenersBySignal', 'methods'],
  'etcd-protocol': ['methods'],
  'grpc-server': ['identities', 'output'],
  'kv-state-machine': ['bits', 'cursor', 'encoded', 'keyBuffers', 'pool', 'reader', 'scratch'],
  // With two copies, `processLimit` can repeat a warning, and `used` can miss one.
  // `processLookups` then runs two lookups per name, which is still bounded.
  // With two copies, `namedGroup` lets a warning name its group twice.
  // Each copy postpones garbage collections with its own credit.
  'raft-core': [
    'batchBytes',
    'intervalBytes',
    'isDeclined',
    'isTimerRunning',
    'levelBytes',
    'parts',
    'uncheckedBytes',
    'namedGroup',
    '{ signal }',
    'copies',
    'listenersBySignal',
    'processLimit',
    'processLookups',
    'samples',
    'scratch',
    'shortText',
    'used',
  ],
  'storage-file': ['slab', 'slabFree'],
  'storage-level': ['lastCompaction'],
  // Each copy generates job IDs with its own random prefix.
  tables: ['count', 'origin', 'parsed'],
}

export function exemptionsOf(library) {
  return [...(PRIVATE[library] ?? []), ...(INDEPENDENT[library] ?? [])]
}
