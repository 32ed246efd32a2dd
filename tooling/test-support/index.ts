/** What the tests, benchmarks and demos of several packages need. */
export { COSTLY_JSON, measureCpuMs } from './costly-input.ts'
export { collectGarbage } from './garbage.ts'
export { freeAddresses, freePorts } from './ports.ts'
export { findSnapshotTool, hasTerminals, isEtcdAtLeast, isInstalled } from './programs.ts'
export { PROMISED_VERSION, ReleasedData } from './released-data.ts'
export { appendForEver, storageProcessTests } from './storage-process.ts'
export { eventually, until } from './waiting.ts'
