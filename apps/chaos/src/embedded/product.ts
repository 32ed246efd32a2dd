import { fileURLToPath } from 'node:url'
import type { Product } from '@coracle/tooling-processes'

/** Where embedded members run Raft. With `mixed`, a member switches at every restart. */
export const THREAD_MODES = ['main', 'worker', 'mixed'] as const
export type ThreadMode = (typeof THREAD_MODES)[number]

/** Launches `service.ts`. The paths are relative to the build directory. */
export function embeddedService(isInWorker: boolean): Product {
  const locate = (path: string): string => fileURLToPath(new URL(path, import.meta.url))
  const command = [
    process.execPath,
    `--require=${locate('../src/embedded/disk-faults.cjs')}`,
    locate('embedded-service.js'),
    `--worker-thread=${isInWorker}`,
  ]
  return { name: 'embedded', command, isDetached: true }
}
