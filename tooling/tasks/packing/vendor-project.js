/**
 * Keeps all vendored packages of a project on one build, because they share their dependencies.
 *
 * Packages that the project already has are updated in its package.json. As arguments of
 * `npm install --save-dev`, they would become development dependencies and be missing in production.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { withDependencies } from './dependencies.js'

const SECTIONS = ['dependencies', 'optionalDependencies', 'devDependencies']
/** Each package manager records the path in its own way. */
const VENDORED = /^(file:)?(\.[\\/])?vendor[\\/]coracle-.*\.tgz$/

/**
 * Vendors the `requested` packages and their dependencies for the project in `directory`. `pack`
 * writes the tarballs of a list of packages, and returns their file names.
 *
 * @returns The arguments for the package manager, and the packages updated in package.json.
 */
export async function vendorPackages(directory, { packages, requested, pack }) {
  const { manifest, save } = openManifest(join(directory, 'package.json'))
  const current = findVendored(manifest, packages)
  const planned = planSections(current, { packages, requested })
  const names = withDependencies(packages, [...requested, ...current.keys()])
  const files = await pack(names)

  const specifiers = []
  const updated = []
  for (const [at, name] of names.entries()) {
    const source = `file:./vendor/${files[at]}`
    const section = planned.get(name)
    // Yarn 4 requires the `name@` prefix. Other package managers accept both forms.
    if (section === undefined || requested.includes(name)) specifiers.push(`${name}@${source}`)
    if (section === undefined || manifest[section]?.[name]?.endsWith(files[at])) continue
    for (const other of SECTIONS) if (other !== section) delete manifest[other]?.[name]
    manifest[section] = { ...manifest[section], [name]: source }
    updated.push(name)
  }
  if (updated.length > 0) save()
  return { specifiers, updated }
}

/** Maps each vendored package to its section of the manifest. */
function findVendored(manifest, packages) {
  return new Map(
    [...packages.keys()].flatMap((name) => {
      const section = SECTIONS.find((each) => VENDORED.test(manifest[each]?.[name] ?? ''))
      return section === undefined ? [] : [[name, section]]
    }),
  )
}

/** Chooses a section for each package, except for those that the package manager will add. */
function planSections(current, { packages, requested }) {
  const isForDevelopment = (name) => current.get(name) === 'devDependencies'
  const forProduction = (names) =>
    withDependencies(
      packages,
      names.filter((name) => !isForDevelopment(name)),
    )
  const planned = new Map()
  for (const name of withDependencies(packages, current.keys()))
    planned.set(name, 'devDependencies')
  // The flags of the package manager are unknown, so assume that production needs a new package.
  for (const name of forProduction([...current.keys(), ...requested]))
    if (planned.has(name)) planned.set(name, 'dependencies')
  for (const [name, section] of current) if (!isForDevelopment(name)) planned.set(name, section)
  return planned
}

/** `save` writes the modified manifest with the file's indentation and line endings. */
function openManifest(path) {
  const text = existsSync(path) ? readFileSync(path, 'utf8') : '{}'
  const [, newline = '\n', indent = '  '] = /(\r?\n)([ \t]+)"/.exec(text) ?? []
  try {
    // Trimming also removes the byte order mark that some Windows editors add.
    const manifest = JSON.parse(text.trim())
    const format = () => `${JSON.stringify(manifest, null, indent)}\n`.replaceAll('\n', newline)
    return { manifest, save: () => writeFileSync(path, format()) }
  } catch (cause) {
    throw new Error(`nothing was vendored, because ${path} is not valid JSON`, { cause })
  }
}
