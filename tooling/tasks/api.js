/**
 * Says what each public package offers, in a report for each of its entry points, and holds it to
 * the names that a release has promised. It reads the declarations that a build has written.
 *
 *   node tooling/tasks/api.js            fails if a report is out of date, or a released name is gone
 *   node tooling/tasks/api.js --update   writes the reports
 *   node tooling/tasks/api.js --release  writes them, and promises every name there is
 */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import {
  CompilerState,
  Extractor,
  ExtractorConfig,
  ExtractorLogLevel,
} from '@microsoft/api-extractor'
import { namesOf } from './api-names.js'
import { libraries, publicExports } from './libraries.js'

const isRelease = process.argv.includes('--release')
const isUpdate = isRelease || process.argv.includes('--update')
const work = mkdtempSync(join(tmpdir(), 'coracle-api-'))
try {
  const packages = libraries().map(({ folder, manifest }) => ({
    folder,
    entries: publicExports({ folder, manifest }).map(([path, { types }]) =>
      entryOf(folder, path, types),
    ),
  }))
  const all = packages.flatMap(({ entries }) => entries)
  // One program for all of them: what they share is read once.
  const compilerState = CompilerState.create(all[0].config, {
    additionalEntryPoints: all.map(({ config }) => config.mainEntryPointFilePath),
  })
  const outdated = all.filter((entry) => !isUpToDate(entry, compilerState))
  if (outdated.length > 0)
    fail('the API has changed: run `pnpm api`, and commit what it writes', outdated.map(fileOf))
  const gone = packages.flatMap(({ folder, entries }) =>
    missingNames(folder, entries, compilerState.program),
  )
  if (gone.length > 0)
    fail('programs rely on these names of a release: bring them back, as @deprecated', gone)
} finally {
  rmSync(work, { recursive: true })
}

/** One entry point: where its report goes, and how it is made. */
function entryOf(folder, path, types) {
  const name = path === '.' ? 'index' : path.slice('./'.length).replaceAll('/', '-')
  const temporary = join(work, folder, name)
  mkdirSync(join(folder, 'api'), { recursive: true })
  const config = ExtractorConfig.prepare({
    packageJsonFullPath: resolve(folder, 'package.json'),
    configObjectFullPath: undefined,
    configObject: {
      projectFolder: resolve(folder),
      mainEntryPointFilePath: resolve(folder, types),
      compiler: {
        overrideTsconfig: {
          extends: resolve('tooling/typescript/node.json'),
          compilerOptions: { customConditions: [] },
          files: [resolve(folder, types)],
        },
      },
      apiReport: {
        enabled: true,
        includeForgottenExports: true,
        reportFileName: name,
        reportFolder: resolve(folder, 'api'),
        reportTempFolder: temporary,
      },
      newlineKind: 'lf',
    },
  })
  return { folder, name, config }
}

function fileOf({ folder, name }) {
  return join(folder, 'api', `${name}.api.md`)
}

/** Writes the report first if that is what is wanted. */
function isUpToDate({ config }, compilerState) {
  const { apiReportChanged } = Extractor.invoke(config, {
    compilerState,
    localBuild: isUpdate,
    messageCallback: (message) => {
      message.handled = message.logLevel !== ExtractorLogLevel.Error
    },
  })
  return isUpdate || !apiReportChanged
}

/** What stands in the list of released names, but not in the code. */
function missingNames(folder, entries, program) {
  const file = join(folder, 'api/released.txt')
  const released = existsSync(file) ? readFileSync(file, 'utf8').trimEnd().split('\n') : []
  const present = entries.flatMap(({ name, config }) =>
    namesOf(program, config.mainEntryPointFilePath).map((each) => `${name} ${each}`),
  )
  if (isRelease) {
    const names = new Set([...released, ...present])
    writeFileSync(file, `${[...names].join('\n')}\n`)
  }
  return released.filter((each) => !present.includes(each)).map((each) => `${folder}: ${each}`)
}

function fail(what, lines) {
  console.error([`${what}:`, ...lines].join('\n  '))
  process.exitCode = 1
}
