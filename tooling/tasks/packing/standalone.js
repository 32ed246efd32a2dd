/**
 * Bundles a library's Coracle dependencies so that they are not fetched from a registry.
 *
 * For example, `tables` depends on `etcd-client`. The client's build is copied to
 * `bundled/etcd-client`, imports are rewritten to relative paths, and the client's third-party
 * dependencies are added to `tables`.
 */
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, posix } from 'node:path'
import { listFiles, readManifest, writeManifest } from './archive.js'
import { SCOPE } from './dependencies.js'

/**
 * Matches `@coracle/` imports, except in comments. Code can follow a block comment on the same line.
 * Captures the package name and the subpath.
 */
const IMPORT =
  /(?<=\b(?:from |import |import\(|require\()['"])(?<!^\s*(?:\/\/.*|(?=\/?\*)(?:(?!\*\/).)*))(@coracle\/[\w-]+)([^'"]*)/gm

/**
 * Copies a library from the `content` directory to `target` and bundles its Coracle dependencies.
 * `needed` lists the directories of those dependencies, including transitive ones.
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

/** Copies a library's build output. Omits sources and source maps to reduce the package size. */
function copyBuiltFiles(library, target) {
  for (const file of listFiles(library)) {
    if (!/^(dist|cjs)\//.test(file) || file.endsWith('.map')) continue
    const text = readFileSync(join(library, file), 'utf8')
    mkdirSync(dirname(join(target, file)), { recursive: true })
    writeFileSync(join(target, file), text.replace(/^\/\/# sourceMappingURL=.*/m, ''))
  }
}

/**
 * Returns the relative import path from `file` to a library entry point. Selects the ESM or
 * CommonJS build to match the format of `file`.
 */
function relativeImport(file, { place, manifest }, subpath) {
  const entry = manifest.exports[subpath]
  const condition = /^(bundled\/[^/]+\/)?cjs\//.test(file) ? 'require' : 'default'
  // Import declaration files with a `.js` extension, which TypeScript resolves to `.d.ts`.
  const path = file.endsWith('.d.ts')
    ? entry.types[condition].replace(/\.d\.ts$/, '.js')
    : entry[condition]
  return posix.relative(posix.dirname(file), posix.join(place, path)).replace(/^(?!\.\.\/)/, './')
}
