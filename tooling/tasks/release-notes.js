/**
 * Prints the current version's changelog entries of all public packages. An entry that is in several
 * changelogs appears once, under the names of those packages.
 */
import { readFileSync } from 'node:fs'
import { publicPackages } from './libraries.js'

const packages = publicPackages()
const namesByEntry = new Map()
for (const [name, { folder, manifest }] of packages)
  for (const entry of entriesOf(readFileSync(`${folder}/CHANGELOG.md`, 'utf8'), manifest.version))
    namesByEntry.set(entry, [...(namesByEntry.get(entry) ?? []), name])
if (namesByEntry.size === 0) throw new Error('no changelog has an entry for the current version')

const sections = new Map()
for (const [entry, names] of [...namesByEntry].sort(([, a], [, b]) => b.length - a.length)) {
  const title = names.length === packages.size ? 'All packages' : `\`${names.join('`, `')}\``
  sections.set(title, `${sections.get(title) ?? `## ${title}\n\n`}${entry}\n`)
}
process.stdout.write([...sections.values()].join('\n'))

function entriesOf(changelog, version) {
  const section = changelog.split(/^## /m).find((each) => each.startsWith(`${version}\n`)) ?? ''
  return section
    .slice(version.length)
    .split(/^### .*|^(?=- )/m)
    .map((entry) => entry.trim())
    .filter(Boolean)
}
