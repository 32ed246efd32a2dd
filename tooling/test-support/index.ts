/** Shared helpers for tests, benchmarks and demos. */
export { concurrently } from './concurrently.ts'
export { COSTLY_JSON, countAllocatedBytes } from './costly-input.ts'
export { FROM_SOURCES } from './from-sources.ts'
export { collectGarbage } from './garbage.ts'
export { freeAddresses, freePortRange, freePorts } from './ports.ts'
export { findSnapshotTool, hasTerminals, isEtcdAtLeast, isInstalled } from './programs.ts'
export {
  type Files,
  filesWrittenBy,
  PROMISED_VERSION,
  ReleasedData,
  withFiles,
} from './released-data.ts'
export { ReleasedNames } from './released-names.ts'
export { readStorageSample, storageSample, writeStorageSample } from './released-storage.ts'
export { SlowLink, type SlowProxy, startSlowProxy } from './slow-link.ts'
export { type SmallVolume, smallVolume } from './small-volume.ts'
export { appendForEver, storageProcessTests } from './storage-process.ts'
export { extendElectionTimeout, REAL_TICKS } from './ticks.ts'
export { eventually, until, type Waiting, waitingOn } from './waiting.ts'
export { startWatchingProxy } from './watching-proxy.ts'
