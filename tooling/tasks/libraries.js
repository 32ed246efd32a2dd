import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Every package that others import: its folder within `root`, and its manifest. */
export function libraries(root = '.') {
  return readdirSync(join(root, 'packages'))
    .map((name) => join('packages', name))
    .filter((folder) => existsSync(join(root, folder, 'package.json')))
    .map((folder) => ({
      folder,
      manifest: JSON.parse(readFileSync(join(root, folder, 'package.json'), 'utf8')),
    }))
    .filter(({ manifest }) => manifest.private !== true)
}

/** The `exports` of a library as entries, without those whose first comment marks them as internal. */
export function publicExports({ folder, manifest }, root = '.') {
  return Object.entries(manifest.exports).filter(([, conditions]) => {
    const source = readFileSync(join(root, folder, conditions['@coracle/source']), 'utf8')
    return !/@internal\s+\* @packageDocumentation/.test(source)
  })
}
