/**
 * Runs many Raft groups in one process, and creates, moves, deletes and recovers them.
 *
 * @packageDocumentation
 */
export type { GroupDisk } from '../contracts/group-catalog.ts'
export { processOf } from '../groups/replica-id.ts'
export type {
  GroupHost,
  GroupHostOptions,
  GroupHostStatus,
  GroupOptions,
  HostedGroup,
  Move,
  RecoverGroupOptions,
  RestoreGroupOptions,
} from './contract.ts'
export { startGroupHost } from './host.ts'
