/**
 * Temporary files. They contain user data, so they are deleted even if the command is interrupted.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { TERMINATION_SIGNALS } from '../../base/terminal/hang-up.ts'

export const SCRATCH_PREFIX = '.coracle-scratch-'

export interface Scratch extends Disposable {
  /** Returns a path for a new file or directory, accessible only to the current user. */
  makePath(name: string): string
}

/** Creates a temporary directory in `parent` on first use. */
export function scratchIn(parent: string): Scratch {
  let directory: string | null = null
  const remove = (): void => {
    for (const signal of TERMINATION_SIGNALS) process.off(signal, interrupt)
    try {
      // This is synchronous, so that an interrupted command creates no further file.
      if (directory !== null) rmSync(directory, { recursive: true, force: true, maxRetries: 10 })
    } catch (error) {
      process.stderr.write(
        `Warning: delete the temporary directory ${directory}: ${String(error)}\n`,
      )
    }
  }
  const interrupt = (signal: NodeJS.Signals): void => {
    remove()
    process.kill(process.pid, signal)
  }
  return {
    makePath(name) {
      if (directory === null) {
        directory = mkdtempSync(join(parent, SCRATCH_PREFIX))
        for (const signal of TERMINATION_SIGNALS) process.on(signal, interrupt)
      }
      return join(directory, name)
    },
    [Symbol.dispose]: remove,
  }
}
