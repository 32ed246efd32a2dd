/**
 * Makes a library installable without a registry that has our scope.
 *
 * `tables` depends on `etcd-client`, for example, and a package manager would ask the registry for
 * that. So the built files of `etcd-client` are copied to `bundled/etcd-client`, every import of it
 * becomes a relative path, and its dependencies on other people's packages become those of `tables`.
 */
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, posix } from 'node:path'
import { listFiles, readManifest, writeManifest } from './archive.js'

const SCOPE = '@coracle/'
/** The package and the sub-path in an import of our scope, on a line that is not a comment. */
const IMPORT =
  /(?<=\b(?:from |import |import\(|require\()['"])(?<!^\s*(?:\*|\/[*/]).*)(@coracle\/[\w-]+)([^'"]*)/gm

/** The names of the packages of our scope that a manifest depends on. */
export function ownDependencies({ dependencies = {} }) {
  return Object.keys(dependencies).filter((name) => name.startsWith(SCOPE))
}

/**
 * Writes the standalone form of the packed library `content` to `target`. `needed` are the packed
 * libraries that it depends on, directly or not.
 */
export function writeStandalone(content, { needed, target }) {
  cpSync(content, target, { recursive: true })
  const manifest = readManifest(content)
  const places = new Map([[manifest.name, { place: '.', manifest }]])
  for (const library of needed) {
    const ofLibrary = readManifest(library)
    const place = `bundled/${ofLibrary.name.slice(SCOPE.length)}`
    copyBuiltFiles(library, join(target, place))
    places.set(ofLibrary.name, { place, manifest: ofLibrary })
  }
  for (const file of listFiles(target).filter(isBuiltCode)) {
    const text = readFileSync(join(target, file), 'utf8')
    const redirected = text.replaceAll(IMPORT, (_, name, subpath) =>
      relativeImport(file, places.get(name), `.${subpath}`),
    )
    writeFileSync(join(target, file), redirected)
  }
  const dependencies = [...places.values()]
    .flatMap((each) => Object.entries(each.manifest.dependencies ?? {}))
    .filter(([name]) => !name.startsWith(SCOPE))
  writeManifest(target, {
    ...manifest,
    files: [...manifest.files, 'bundled'],
    dependencies: Object.fromEntries(dependencies),
  })
}

function isBuiltCode(file) {
  return /^(bundled\/[^/]+\/)?(dist|cjs)\/.*\.(js|d\.ts)$/.test(file)
}

/** Sources and source maps are left out: they are most of a package's size. */
function copyBuiltFiles(library, target) {
  for (const file of listFiles(library)) {
    if (!/^(dist|cjs)\//.test(file) || file.endsWith('.map')) continue
    const text = readFileSync(join(library, file), 'utf8')
    mkdirSync(dirname(join(target, file)), { recursive: true })
    writeFileSync(join(target, file), text.replace(/^\/\/# sourceMappingURL=.*/m, ''))
  }
}

/** The path from `file` to an entry point of a library, in the format that `file` itself has. */
function relativeImport(file, { place, manifest }, subpath) {
  const entry = manifest.exports[subpath]
  const condition = /^(bundled\/[^/]+\/)?cjs\//.test(file) ? 'require' : 'default'
  // TypeScript finds `index.d.ts` by the name `index.js`.
  const path = file.endsWith('.d.ts')
    ? entry.types[condition].replace(/\.d\.ts$/, '.js')
    : entry[condition]
  return posix.relative(posix.dirname(file), posix.join(place, path)).replace(/^(?!\.\.\/)/, './')
}
