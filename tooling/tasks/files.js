/** Lists the files of a workspace. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path/posix'

/**
 * Returns the paths, relative to `root`, of the files that are not generated. It does not ask git,
 * because a downloaded copy has no repository.
 *
 * @param {string} root
 * @returns {string[]}
 */
export function listFiles(root, directory = '.') {
  return readdirSync(`${root}/${directory}`, { withFileTypes: true })
    .filter(({ name }) => !/^(\.(?!changeset|github)|(node_modules|dist)$)/.test(name))
    .flatMap((entry) => {
      const path = join(directory, entry.name)
      if (/^apps\/docs\/(api|public|repository)$/.test(path)) return []
      return entry.isDirectory() ? listFiles(root, path) : [path]
    })
}
