/** Exports the I/O-free Raft protocol, for callers that implement their own run loop. */
export { CheckedRaft } from './checked-raft.ts'
export {
  type Effects,
  type FetchWork,
  type MembershipOutcome,
  type PeerStatus,
  type ProposeOutcome,
  type ProtocolMessage,
  Raft,
  type RaftInit,
  type ReadOutcome,
  stateOf,
} from './raft.ts'
