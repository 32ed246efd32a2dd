import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Generates THIRD-PARTY-LICENSES from the third-party packages included in a bundle. */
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
