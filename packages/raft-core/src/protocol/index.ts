/** Exports the I/O-free Raft protocol, for callers that implement their own run loop. */
export {
  Raft,
  type Effects,
  type FetchWork,
  type MembershipOutcome,
  type PeerStatus,
  type ProposeOutcome,
  type ProtocolMessage,
  type RaftInit,
  type ReadOutcome,
} from './raft.ts'
