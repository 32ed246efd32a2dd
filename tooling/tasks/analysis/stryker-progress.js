/** Reports what Stryker's progress omits: the initial test run, and each survivor as it is found. */
import { readFileSync, writeFileSync } from 'node:fs'
import { relative } from 'node:path'

/** Stryker hides the output of Vitest's process, so the count passes through the temporary copy. */
const PROGRESS_FILE = 'test-progress.txt'

/** A Vitest reporter. */
export class TestFileCounter {
  #total = 0
  #finished = 0

  onTestRunStart(files) {
    this.#total = files.length
    this.#finished = 0
  }

  onTestModuleEnd() {
    writeFileSync(PROGRESS_FILE, `${++this.#finished} of ${this.#total} files`)
  }
}

function factory() {
  writeFileSync(PROGRESS_FILE, 'starting')
  const print = () => console.log(`Initial test run: ${readFileSync(PROGRESS_FILE, 'utf8')}`)
  const timer = setInterval(print, 10_000).unref()
  return {
    onDryRunCompleted: () => clearInterval(timer),
    onMutantTested({ status, fileName, location: { start }, replacement }) {
      if (status !== 'Survived' && status !== 'NoCoverage') return
      const position = `${relative('.', fileName)}:${start.line}:${start.column}`
      console.log(`Missed: ${position} ${replacement.split('\n')[0]}`)
    },
  }
}

export const strykerPlugins = [{ kind: 'Reporter', name: 'early-progress', factory }]
