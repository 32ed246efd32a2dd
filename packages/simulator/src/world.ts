/**
 * Exports for the other Coracle packages. They can change in any minor release.
 *
 * @packageDocumentation
 */
export { type DiskConditions, HEALTHY as HEALTHY_DISK } from './disk/conditions.ts'
export { Database } from './disk/database.ts'
export { VirtualDisk } from './disk/virtual-disk.ts'
export { VirtualFiles } from './disk/virtual-files.ts'
export { Coverage } from './environment/faults.ts'
export { createRandom, type Random } from './environment/random.ts'
export { VirtualClock } from './environment/virtual-clock.ts'
export { steadyEnvironment, virtualEnvironment } from './environment/virtual-environment.ts'
export { type NetworkConditions, VirtualNetwork } from './network/virtual-network.ts'
export { Fingerprint } from './observers/fingerprint.ts'
export { Trace } from './observers/trace.ts'
export { describe as describeMessage } from './scenario/messages.ts'
export { sectionsOf } from './scenario/sections.ts'
export { drawKeyValue } from './workload/key-value.ts'
