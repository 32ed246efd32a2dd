/** Tests every documented installation method for the libraries. */
import { deepEqual } from 'node:assert/strict'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { findBlocks, findInstallLines } from '../markdown.js'
import { readManifest } from '../packing/archive.js'
import { commitToBranch, git } from '../packing/branch.js'
import { ownDependencies } from '../packing/dependencies.js'
import { addToVendor } from '../packing/vendor-folder.js'
import { MAIN_EXAMPLES, REPLICA_EXAMPLE, runExample } from './examples.js'
import { newProject } from './home.js'

const YARN_4 = 'npx -y --package=@yarnpkg/cli-dist@4 yarn'
const PACKAGE_MANAGERS = [
  { name: 'npm', add: 'npm install' },
  { name: 'pnpm', add: 'npx -y pnpm@12 add' },
  { name: 'Yarn 1', add: 'npx -y yarn@1 add' },
  // Yarn 4 does not create node_modules, so programs must run with `yarn node`.
  { name: 'Yarn 4', add: `${YARN_4} add`, node: `${YARN_4} node` },
  { name: 'Bun', add: 'npx -y bun@1 add' },
]

export const LIBRARY_TRIALS = [
  { name: 'all libraries, as a registry would have them', run: tryPublished },
  { name: 'the install line of every page', isRare: true, run: tryEveryInstallLine },
  ...PACKAGE_MANAGERS.map((manager) => ({
    name: `${manager.name}: the first examples, each in an empty project`,
    isRare: true,
    run: (context) => tryExamples(manager, context),
  })),
  ...PACKAGE_MANAGERS.map((manager) => ({
    name: `with ${manager.name}, an upgrade leaves one copy of each package`,
    isRare: manager.name !== 'npm',
    run: (context) => tryUpgrade(manager, context),
  })),
  { name: 'pnpm: its own line, after pnpm init', isRare: true, run: tryAfterPnpmInit },
  // Yarn 4 does not support git+file: URLs.
  ...PACKAGE_MANAGERS.filter(({ name }) => name !== 'Yarn 4').map((manager) => ({
    name: `${manager.name}: a library by its git URL`,
    isRare: true,
    run: (context) => tryGitUrl(manager, context),
  })),
]

/** Installs all tarballs in one command so that they satisfy each other's dependencies. */
async function tryPublished({ home, archives }) {
  const project = newProject(home)
  const libraries = [...archives].filter(([name]) => name !== '@coracle/server')
  await project.run(`npm install ${libraries.map(([, archive]) => archive).join(' ')}`)
  await loadEveryEntryPoint(
    project,
    libraries.map(([name]) => name),
  )
  await runExample(project, MAIN_EXAMPLES[0], 'node')
}

async function tryEveryInstallLine({ home }) {
  const pages = git(['ls-files', '*.md']).split('\n')
  const lines = pages.flatMap((page) => findInstallLines(readFileSync(page, 'utf8')))
  for (const [command, ours] of new Map(lines.map((line) => [line.command, line.ours]))) {
    const project = newProject(home)
    await project.run(command)
    for (const name of ours) deepEqual(ownDependencies(readInstalled(project, name)), [])
    await loadEveryEntryPoint(project, ours)
  }
}

async function tryExamples({ add, node = 'node' }, { home }) {
  for (const example of MAIN_EXAMPLES) {
    const project = newProject(home)
    const lookups = await recordLookups(project)
    await project.run(example.install.replace('npm install', add))
    deepEqual(lookups, [])
    await runExample(project, example, node)
  }
}

/** Starts from a tarball that bundles its dependencies, as those of release 0.9 do. */
async function tryUpgrade({ add, node = 'node' }, { home, packer }) {
  const project = newProject(home)
  const lookups = await recordLookups(project)
  const bundled = await packer.standalone('@coracle/storage-memory')
  const file = await addToVendor(bundled, join(project.folder, 'vendor'))
  await project.run(`${add} @coracle/storage-memory@file:./vendor/${file}`)
  await project.run(`${add} -D $(npx -y pnpm@12 -C ../coracle vendor simulator)`)
  project.write(
    'resolve.cjs',
    `const { createRequire } = require('node:module')
    for (const name of ['@coracle/storage-memory', '@coracle/simulator']) {
      require(name)
      const core = createRequire(require.resolve(name)).resolve('@coracle/raft-core')
      require('node:assert').equal(core, require.resolve('@coracle/raft-core'))
      require('node:assert').ok(!require(name + '/package.json').files.includes('bundled'))
    }`,
  )
  await project.run(`${node} resolve.cjs`)
  const { dependencies } = readManifest(project.folder)
  deepEqual(Object.keys(dependencies).sort(), ['@coracle/raft-core', '@coracle/storage-memory'])
  deepEqual(lookups, [])
}

/** Gives the project an empty registry for `@coracle`, and returns the list of its requests. */
async function recordLookups(project) {
  const lookups = []
  const registry = createServer((request, response) => {
    lookups.push(request.url)
    response.writeHead(404).end()
  })
  await once(registry.listen(0, '127.0.0.1').unref(), 'listening')
  const url = `http://127.0.0.1:${registry.address().port}`
  project.write('.npmrc', `@coracle:registry=${url}`)
  const yarn = {
    npmScopes: { coracle: { npmRegistryServer: url } },
    unsafeHttpWhitelist: ['127.0.0.1'],
  }
  project.write('.yarnrc.yml', JSON.stringify(yarn))
  return lookups
}

/**
 * Tests installation in a project created by `pnpm init`. Such a project cannot use npx, and
 * installation fails if a dependency has an unapproved install script.
 */
async function tryAfterPnpmInit({ home }) {
  const page = readFileSync('apps/docs/core/installing.md', 'utf8')
  const [, start] = /^(pnpm add \$\(.* vendor) /m.exec(page)
  const project = newProject(home)
  const installed = (await project.run('pnpm --version')).trim()
  await project.run('rm package.json && pnpm init')
  // `pnpm init` pins the latest pnpm. Pin the installed version, so that the test downloads no pnpm.
  const manifest = readManifest(project.folder)
  manifest.devEngines.packageManager.version = installed
  manifest.packageManager = `pnpm@${installed}`
  project.write('package.json', JSON.stringify(manifest))
  project.write('pnpm-workspace.yaml', findBlocks(page, ['yaml'])[0])
  await project.run(`${start} replica storage-level transport-grpc)`)
  await runExample(project, REPLICA_EXAMPLE, 'node')
  await loadEveryEntryPoint(project, ['@coracle/storage-level', '@coracle/transport-grpc'])
}

/**
 * Tests installation from a git URL. Creates the release branch in a temporary repository, so that
 * the developer's repository is not modified.
 */
async function tryGitUrl({ add }, { home, packer }) {
  const project = newProject(home)
  const repository = `${project.folder}.git`
  git(['init', '--quiet', '--bare', repository])
  const content = await packer.standalone('@coracle/replica')
  const branch = commitToBranch(content, { repository, message: 'Release' })
  git(['-C', repository, 'symbolic-ref', 'HEAD', `refs/heads/${branch}`])
  await project.run(`${add} '@coracle/replica@git+file://${repository}#${branch}'`)
  await runExample(project, REPLICA_EXAMPLE, 'node')
}

/** Checks that each entry point has the same exports in ESM and CommonJS. */
async function loadEveryEntryPoint(project, names) {
  const entryPoints = names.flatMap((name) =>
    Object.keys(readInstalled(project, name).exports)
      .filter((path) => path !== './package.json')
      .map((path) => name + path.slice(1)),
  )
  project.write(
    'load.cjs',
    `const { deepEqual, notEqual } = require('node:assert/strict')
    for (const name of ${JSON.stringify(entryPoints)})
      import(name).then((esm) => {
        notEqual(require(name), esm, name)
        deepEqual(Object.keys(require(name)).sort(), Object.keys(esm), name)
      })`,
  )
  // Without this flag, `require` would load the ESM build.
  await project.run('node --no-experimental-require-module load.cjs')
}

function readInstalled(project, name) {
  return readManifest(join(project.folder, 'node_modules', name))
}
