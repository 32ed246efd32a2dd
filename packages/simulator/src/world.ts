/**
 * Simulation building blocks, used by apps/sim and by tests that run in virtual time.
 *
 * @internal
 * @packageDocumentation
 */
export { type DiskConditions, HEALTHY as HEALTHY_DISK } from './disk/conditions.ts'
export { Database } from './disk/database.ts'
export { VirtualDisk } from './disk/virtual-disk.ts'
export { VirtualFiles } from './disk/virtual-files.ts'
export { createRandom, type Random } from './environment/random.ts'
export { VirtualClock } from './environment/virtual-clock.ts'
export {
  steadyEnvironment,
  virtualEnvironment,
  type VirtualProcess,
} from './environment/virtual-environment.ts'
export { Coverage } from './environment/faults.ts'
export { type NetworkConditions, VirtualNetwork } from './network/virtual-network.ts'
export { Fingerprint } from './observers/fingerprint.ts'
export { Trace } from './observers/trace.ts'
