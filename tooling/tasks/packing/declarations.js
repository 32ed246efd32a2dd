/** Prepares the declaration files of a packed library. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import ts from 'typescript'
import { listFiles, readManifest } from './archive.js'

/**
 * Deletes the declarations that no entry point reaches, and their maps. The compiler emits one for
 * every source file, although most describe only the implementation.
 */
export function removeUnreachableDeclarations(content) {
  const entries = Object.values(readManifest(content).exports)
  const reachable = new Set(entries.map(({ types }) => posix.normalize(types)))
  // Set iteration also visits items added during the loop.
  for (const file of reachable) {
    const { importedFiles } = ts.preProcessFile(readFileSync(join(content, file), 'utf8'))
    for (const { fileName } of importedFiles)
      if (fileName.startsWith('.'))
        reachable.add(posix.join(file, '..', fileName.replace(/\.[jt]s$/, '.d.ts')))
  }
  for (const file of listDeclarations(content).filter((each) => !reachable.has(each))) {
    rmSync(join(content, file))
    rmSync(join(content, `${file}.map`))
  }
}

/**
 * Removes `#private;` from declaration files, so that TypeScript compares classes structurally.
 * Otherwise, the same class from two installed copies of a library would have incompatible types.
 */
export function makeClassesStructural(content) {
  for (const file of listDeclarations(content)) {
    // Leave a blank line so that the declaration map stays valid.
    const text = readFileSync(join(content, file), 'utf8').replaceAll(/^ +#private;$/gm, '')
    writeFileSync(join(content, file), text)
  }
}

function listDeclarations(content) {
  return listFiles(content).filter((file) => /^dist\/.*\.d\.ts$/.test(file))
}
