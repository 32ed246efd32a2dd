/** Conformance suites for storage, transport and state machine implementations. */
export {
  transportConformance,
  type TransportConformance,
  type TransportNetwork,
} from './transport.ts'
export {
  networkTransportConformance,
  type NetworkTransportConformance,
} from './network-transport.ts'
export { storageConformance, type StorageConformance } from './storage.ts'
export type { DiskSuite } from './disk-bench.ts'
export { stateFilesConformance, type StateFilesConformance } from './state-files.ts'
export {
  durableStateMachineConformance,
  type DurableStateMachineConformance,
} from './durable-state-machine.ts'
export { stateMachineConformance, type StateMachineConformance } from './state-machine.ts'
