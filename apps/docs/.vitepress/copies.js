import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { libraries } from '../../../tooling/tasks/libraries.js'
import { linksOf } from '../../../tooling/tasks/markdown.js'
import { isFolder, isInSite, MANUAL, ROOT, routeOf, SITE, targetOf } from './routes.js'

/** Copies every repository file that is reachable from the home page or a library's README into the site. */
export function copyLinkedFiles() {
  const readmes = libraries(ROOT).map(({ folder }) => `${folder}/README.md`)
  const reached = new Set([`${MANUAL}README.md`, ...readmes])
  for (const path of reached) {
    const route = routeOf(path)
    const isPage = route.endsWith('.md')
    const content = isFolder(path) ? listingOf(path) : readFileSync(join(ROOT, path))
    if (!isInSite(path)) write(join(SITE, isPage ? '' : 'public', route), content)
    if (!isPage) continue
    for (const link of linksOf(String(content)))
      reached.add(targetOf(isFolder(path) ? `${path}/index.md` : path, link) ?? path)
  }
}

function listingOf(folder) {
  const names = readdirSync(join(ROOT, folder)).filter(
    (name) => !/^(\.|dist$|node_modules$)/.test(name),
  )
  return `# ${folder}\n\n${names.map((name) => `- [${name}](${name})\n`).join('')}`
}

function write(file, content) {
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, content)
}
