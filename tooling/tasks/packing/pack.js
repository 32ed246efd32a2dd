/**
 * Turns the built packages of the workspace into what users install. A package has two forms:
 *
 * - The published form is for a registry. It depends on our other packages by name.
 * - The standalone form is for an archive or a git branch. It contains those packages.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { compress, extract, listFiles, readManifest, writeManifest } from './archive.js'
import { addCommonJs } from './commonjs.js'
import { linksToSource, readOrigin } from './origin.js'
import { ownDependencies, writeStandalone } from './standalone.js'

/**
 * Calls `use` with a packer for these packages. Its `published(name)` and `standalone(name)` resolve
 * with a temporary folder that holds the package in that form, until `use` has ended.
 */
export async function withPacker(packages, use) {
  const scratch = mkdtempSync(join(tmpdir(), 'coracle-pack-'))
  const newFolder = () => mkdtempSync(join(scratch, 'package-'))
  const origin = readOrigin()
  const packed = new Map()

  function published(name) {
    if (!packed.has(name)) packed.set(name, pack(packages.get(name), { into: newFolder(), origin }))
    return packed.get(name)
  }

  function neededBy(name) {
    const direct = ownDependencies(packages.get(name).manifest)
    return [...new Set([...direct, ...direct.flatMap(neededBy)])]
  }

  async function standalone(name) {
    const [content, ...needed] = await Promise.all([name, ...neededBy(name)].map(published))
    if (needed.length === 0) return content
    const target = join(newFolder(), 'package')
    writeStandalone(content, { needed, target })
    return target
  }

  try {
    return await use({ published, standalone })
  } finally {
    // After a failure, other packages may still be writing to the folder.
    await Promise.allSettled(packed.values())
    rmSync(scratch, { recursive: true })
  }
}

async function pack({ folder, manifest }, { into, origin }) {
  const archive = join(into, 'workspace.tgz')
  // pnpm selects the files, and replaces `workspace:` and `catalog:` by ranges of versions.
  await compress(folder, archive)
  const content = await extract(archive)
  const { scripts: _scripts, devDependencies: _tools, ...kept } = readManifest(content)
  writeManifest(content, { ...kept, ...linksToSource(origin, folder) })
  const isLibrary = manifest.bin === undefined
  if (isLibrary) {
    makeClassesStructural(join(content, 'dist'))
    await addCommonJs(content, folder)
  }
  return content
}

/**
 * TypeScript declares a class that has private fields with the line `#private;`, and then accepts
 * only instances of that very declaration. A project can have several copies of a library, and the
 * `Writer` of one must fit where another expects a `Writer`.
 */
function makeClassesStructural(dist) {
  for (const file of listFiles(dist).filter((each) => each.endsWith('.d.ts'))) {
    // The line stays, empty, so that the declaration's source map remains right.
    const text = readFileSync(join(dist, file), 'utf8').replaceAll(/^ +#private;$/gm, '')
    writeFileSync(join(dist, file), text)
  }
}
