/**
 * Packs built workspace packages for distribution, in three forms:
 *
 * - Published: for a registry. Other Coracle packages are regular dependencies.
 * - Vendored: for a project's `vendor` directory. Other Coracle packages are peer dependencies.
 * - Standalone: for a git branch. Other Coracle packages are bundled.
 */
import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { compress, extract, readManifest, writeManifest } from './archive.js'
import { addCommonJs } from './commonjs.js'
import { makeClassesStructural, removeUnreachableDeclarations } from './declarations.js'
import { withDependencies, withOwnPeers } from './dependencies.js'
import { linksToSource, readOrigin } from './origin.js'
import { writeStandalone } from './standalone.js'

/**
 * Creates a packer and passes it to the `use` callback. The packer's methods write a package to a
 * temporary directory and return its path. These directories are deleted when the callback
 * finishes.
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

  async function vendored(name) {
    const target = join(newFolder(), 'package')
    cpSync(await published(name), target, { recursive: true })
    writeManifest(target, withOwnPeers(readManifest(target)))
    return target
  }

  async function standalone(name) {
    const [content, ...needed] = await Promise.all(
      withDependencies(packages, [name]).map(published),
    )
    if (needed.length === 0) return content
    const target = join(newFolder(), 'package')
    writeStandalone(content, { needed, target })
    return target
  }

  try {
    return await use({ published, vendored, standalone })
  } finally {
    // Wait for pending pack operations, which may still be writing after a failure.
    await Promise.allSettled(packed.values())
    rmSync(scratch, { recursive: true, maxRetries: 5 })
  }
}

async function pack({ folder, manifest }, { into, origin }) {
  const archive = join(into, 'workspace.tgz')
  // pnpm selects the files and replaces `workspace:` and `catalog:` with version ranges.
  await compress(folder, archive)
  const content = extract(archive)
  const { scripts: _scripts, devDependencies: _tools, ...kept } = readManifest(content)
  writeManifest(content, { ...kept, ...linksToSource(origin, folder) })
  const isLibrary = manifest.bin === undefined
  if (isLibrary) {
    removeUnreachableDeclarations(content)
    makeClassesStructural(content)
    await addCommonJs(content, folder)
  }
  return content
}
