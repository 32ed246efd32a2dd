import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/**
 * The text of THIRD-PARTY-LICENSES for a bundle: the license of every package from node_modules that
 * one of the bundled files belongs to.
 */
export function formatLicenses(files) {
  const folders = files.flatMap(
    (file) => /^.*\/node_modules\/(?:@[^/]+\/)?[^/]+/.exec(file.replaceAll('\\', '/'))?.[0] ?? [],
  )
  const texts = [...new Set(folders)].map((folder) => {
    const read = (file) => readFileSync(join(folder, file), 'utf8')
    const { name, version, license } = JSON.parse(read('package.json'))
    const file = readdirSync(folder).find((each) => /^licen[cs]e/i.test(each))
    return `${name} ${version}\n\n${(file === undefined ? license : read(file)).trim()}\n`
  })
  return texts.sort().join(`\n${'-'.repeat(80)}\n\n`)
}
