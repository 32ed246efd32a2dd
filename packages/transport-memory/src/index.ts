/** A transport within one process, with fault injection for tests. */
export {
  type ClosableMemoryNetwork,
  memoryNetwork,
  type MemoryNetwork,
  type MemoryNetworkOptions,
} from './network.ts'
export type { Delay, Rule } from './faults.ts'
