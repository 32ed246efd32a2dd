import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { collectGarbage } from '@coracle/tooling-test-support'
import { afterAll } from 'vitest'

/** Creates a directory for databases, which is deleted after the file's tests. */
export function databaseDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'demo-sqlite-'))
  afterAll(async () => {
    // Statements keep a closed database's file open, and Windows cannot delete an open file.
    collectGarbage()
    await setImmediate()
    rmSync(directory, { recursive: true })
  })
  return directory
}
