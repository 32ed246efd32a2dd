/** An in-process transport with fault injection for tests. */
export { type MemoryNetwork, memoryNetwork, type MemoryNetworkOptions } from './network.ts'
export type { Delay, Rule } from './faults.ts'
