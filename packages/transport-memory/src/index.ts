/** An in-process transport with fault injection for tests. */
export {
  type ClosableMemoryNetwork,
  memoryNetwork,
  type MemoryNetwork,
  type MemoryNetworkOptions,
} from './network.ts'
export type { Delay, Rule } from './faults.ts'
