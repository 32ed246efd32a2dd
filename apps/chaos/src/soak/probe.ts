/** Preloaded into every measured process: writes a heap snapshot on SIGUSR2. */
import { renameSync } from 'node:fs'
import { writeHeapSnapshot } from 'node:v8'

const file = new URL(import.meta.url).searchParams.get('file')

// Rename atomically so that the driver never reads a partial snapshot.
if (file !== null) process.on('SIGUSR2', () => renameSync(writeHeapSnapshot(`${file}.part`), file))
