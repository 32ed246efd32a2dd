/**
 * Worker thread entry point. It receives seeds from the parent thread, runs a simulation for each
 * seed, and sends back a report.
 */
import { parentPort, workerData } from 'node:worker_threads'
import { simulate, type StorageWorld, type TransportWorld } from '@coracle/simulator'
import { memoryDisk } from '@coracle/storage-memory'
import { memoryNetwork } from '@coracle/transport-memory'
import { simulateBackup } from './backup/simulate.ts'
import { simulateCore } from './core/simulate.ts'
import { simulateGroups } from './groups/simulate.ts'
import { kvWorkload } from './kv-workload.ts'
import { levelDisk, sharedLevelDisk } from './level/disk.ts'
import { simulateLiveness } from './liveness/simulate.ts'
import { simulateOperator } from './operator/simulate.ts'
import { simulateMistakes } from './replicas/mistakes.ts'
import { simulateReplicas } from './replicas/simulate.ts'
import type { Report } from './report.ts'
import { simulateServer } from './server/simulate.ts'
import { simulateTables } from './tables/simulate.ts'
import type { SeedOptions } from './threads.ts'

// Skip stack trace capture, because injected faults cause thousands of expected errors.
Error.stackTraceLimit = 0

const { machine, traceLines, storage, memoryTransport } = workerData as SeedOptions

const DISKS = {
  virtual: {},
  memory: { storage: ({ sync }: StorageWorld) => memoryDisk({ sync }) },
  level: { storage: levelDisk },
  'shared-level': { storage: sharedLevelDisk },
}

/** The default storage of `kv`, by the seed modulo 5. Only virtual disks can be corrupted. */
const KV_STORAGES = ['virtual', 'level', 'virtual', 'shared-level', 'virtual'] as const

const how = {
  traceLines,
  ...(memoryTransport ? { transport: (world: TransportWorld) => memoryNetwork(world) } : {}),
}

function run(seed: number): Promise<Report> {
  if (machine === 'liveness') return simulateLiveness({ seed, traceLines })
  if (machine === 'backup') return simulateBackup({ seed, traceLines })
  if (machine === 'core') return simulateCore({ seed, traceLines })
  if (machine === 'groups') return simulateGroups({ seed, traceLines })
  if (machine === 'operator') return simulateOperator({ seed, traceLines })
  if (machine === 'server') return simulateServer({ seed, traceLines })
  if (machine === 'tables') return simulateTables({ seed, traceLines })
  if (machine === 'mistakes') return simulateMistakes({ seed, traceLines })
  if (machine === 'replica') return simulateReplicas({ seed, traceLines })
  if (machine === 'simple') return simulate({ seed, ...how, ...DISKS[storage ?? 'virtual'] })
  const disks = DISKS[storage ?? KV_STORAGES[seed % KV_STORAGES.length] ?? 'virtual']
  return simulate({ seed, ...how, ...disks, workload: kvWorkload() })
}

parentPort?.on('message', (seed: number) => {
  run(seed).then(
    (report) => parentPort?.postMessage(report),
    // Rethrow to crash the worker. The parent thread then receives the error as an `error` event.
    (error: unknown) => {
      throw error
    },
  )
})
