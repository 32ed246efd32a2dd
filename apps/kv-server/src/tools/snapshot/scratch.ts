/** Temporary files of a command. They contain all values, so they go even if it is interrupted. */
import { mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { ENDING_SIGNALS } from '../../base/terminal/hang-up.ts'

export const SCRATCH_PREFIX = '.coracle-scratch-'

export interface Scratch extends Disposable {
  /** The path for a new file or directory. Only the user of the process can reach it. */
  makePath(name: string): string
}

/** Creates nothing in `parent` until a path is needed. */
export function scratchIn(parent: string): Scratch {
  let directory: string | null = null
  const remove = (): void => {
    for (const signal of ENDING_SIGNALS) process.off(signal, interrupt)
    if (directory !== null) rmSync(directory, { recursive: true, force: true, maxRetries: 3 })
  }
  const interrupt = (signal: NodeJS.Signals): void => {
    remove()
    process.kill(process.pid, signal)
  }
  return {
    makePath(name) {
      if (directory === null) {
        directory = mkdtempSync(join(parent, SCRATCH_PREFIX))
        for (const signal of ENDING_SIGNALS) process.on(signal, interrupt)
      }
      return join(directory, name)
    },
    [Symbol.dispose]: remove,
  }
}
