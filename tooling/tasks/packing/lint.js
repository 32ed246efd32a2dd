/** Lints a packed package without installing it. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { checkPackage, Package } from '@arethetypeswrong/core'
import { publint } from 'publint'
import { formatMessage } from 'publint/utils'
import { listFiles, readManifest } from './archive.js'

/** Runs all package linters and returns their error messages. */
export async function lintPackage(content) {
  return [
    ...(await lintManifest(content)),
    ...(await lintTypes(content)),
    ...lintChangelog(content),
  ]
}

/** Runs publint, which checks the file paths and module formats declared in package.json. */
async function lintManifest(content) {
  const { messages, pkg } = await publint({ pkgDir: content, pack: false, level: 'warning' })
  return messages.map((message) => formatMessage(message, pkg))
}

/**
 * Checks that type declarations resolve in every TypeScript module resolution mode, using the "Are
 * The Types Wrong" tool.
 */
async function lintTypes(content) {
  const { name, version, bin } = readManifest(content)
  if (bin !== undefined) return []
  const files = listFiles(content).map((file) => [
    `/node_modules/${name}/${file}`,
    readFileSync(join(content, file)),
  ])
  const analysis = await checkPackage(new Package(Object.fromEntries(files), name, version))
  if (!analysis.types) return ['it has no types']
  return analysis.problems.map((problem) => JSON.stringify(problem))
}

function lintChangelog(content) {
  const { version } = readManifest(content)
  const file = join(content, 'CHANGELOG.md')
  const changelog = existsSync(file) ? readFileSync(file, 'utf8') : ''
  // The changelogs begin at 1.0.0, and a package that has not been released has version 0.0.0.
  if (version.startsWith('0.') || changelog.includes(`\n## ${version}\n`)) return []
  return [`it has no CHANGELOG.md with a section for ${version}`]
}
