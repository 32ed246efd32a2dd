import { relative, sep } from 'node:path'
import { BaseSequencer } from 'vitest/node'
import { ROOT } from './workspace.js'

/** Runs one package after another, even if a project contains several packages. */
export class PackageSequencer extends BaseSequencer {
  async sort(files) {
    const key = ({ project, moduleId }) =>
      [project.name, ...relative(ROOT, moduleId).split(sep, 2)].join('/')
    return (await super.sort(files)).sort((a, b) => key(a).localeCompare(key(b), 'en'))
  }
}
