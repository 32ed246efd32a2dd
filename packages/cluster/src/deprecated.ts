/** Deprecated aliases, kept for backward compatibility. */
export {
  /** @deprecated Not part of the public API. */ checkBumps,
  /** @deprecated Not part of the public API. */ raise,
  /** @deprecated Use `bumpRevision` from `@coracle/kv-state-machine`. */ raiseRevision,
} from '@coracle/raft-core'
