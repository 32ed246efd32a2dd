import { relative, sep } from 'node:path'
import { BaseSequencer } from 'vitest/node'
import { ROOT } from './workspace.js'

/**
 * The conformance suites of the adapters allocate large buffers, which trigger full garbage
 * collections. They run first, while the heap of the shared process is still small.
 */
const RUNS_FIRST = /^(storage|transport)-/

/** Runs one package after another, even if a project contains several packages. */
export class PackageSequencer extends BaseSequencer {
  async sort(files) {
    const key = ({ project, moduleId }) => {
      const [parent, name] = relative(ROOT, moduleId).split(sep)
      return [project.name, RUNS_FIRST.test(name) ? 0 : 1, parent, name].join('/')
    }
    return (await super.sort(files)).sort((a, b) => key(a).localeCompare(key(b), 'en'))
  }
}
