/**
 * `pnpm archives [--arch x64] [folder]` packages the server and a Node runtime as
 * `coracle-<version>-linux-<arch>.tar.gz`, and writes a checksum file. Builds of the same commit
 * are byte-for-byte identical.
 */
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'

/**
 * The Node LTS version to bundle. The official binaries are downloaded from the `node-linux-*` npm
 * packages.
 */
const NODE_VERSION = '24.24.0'
const SERVER = 'apps/kv-server'

const { values, positionals } = parseArgs({
  options: { arch: { type: 'string', multiple: true, default: ['x64', 'arm64'] } },
  allowPositionals: true,
})
const [folder = 'archives'] = positionals
const { name, version } = JSON.parse(readFileSync(join(SERVER, 'package.json'), 'utf8'))
const committedAt = run('git', ['log', '-1', '--format=%cI']).trim()

mkdirSync(folder, { recursive: true })
for (const arch of values.arch) {
  const scratch = mkdtempSync(join(tmpdir(), 'coracle-archive-'))
  try {
    const title = `coracle-${version}-linux-${arch}`
    layOut(join(scratch, title), { arch, scratch })
    const archive = join(folder, `${title}.tar.gz`)
    pack(archive, { scratch, title })
    const checksum = createHash('sha256').update(readFileSync(archive)).digest('hex')
    writeFileSync(`${archive}.sha256`, `${checksum}  ${title}.tar.gz\n`)
    process.stdout.write(`${archive}\n`)
  } finally {
    rmSync(scratch, { recursive: true })
  }
}

/**
 * Copies the files to be archived into `root`: the server, the Node runtime and the `bin/coracle`
 * launcher script.
 */
function layOut(root, { arch, scratch }) {
  const server = join(root, 'lib/server')
  const target = ['--os=linux', `--cpu=${arch}`, '--libc=glibc']
  // Install the locked dependencies as copies rather than hard links. A concurrent pnpm install
  // could change a hard-linked file's link count, which would make tar fail.
  const how = [
    '--config.node-linker=hoisted',
    '--config.package-import-method=copy',
    '--config.inject-workspace-packages=true',
  ]
  run('pnpm', [...how, `--filter=${name}`, 'deploy', '--prod', ...target, server])
  removeForeign(server, arch)

  const ofNode = `node-linux-${arch}`
  run('npm', ['pack', '--silent', `${ofNode}@${NODE_VERSION}`, '--pack-destination', scratch])
  const wanted = ['package/bin/node', 'package/LICENSE']
  run('tar', ['-xzf', join(scratch, `${ofNode}-${NODE_VERSION}.tgz`), '-C', scratch, ...wanted])
  cpSync(join(scratch, 'package/bin/node'), join(root, 'lib/node'))
  cpSync(join(scratch, 'package/LICENSE'), join(root, 'lib/node.LICENSE'))

  cpSync(join(SERVER, 'deploy/archive'), join(root, 'bin'), { recursive: true })
  for (const unit of ['coracle.service', 'coracle-backup.service'])
    cpSync(join(SERVER, 'deploy', unit), join(root, unit))
  cpSync('LICENSE', join(root, 'LICENSE'))
}

/** Removes pnpm's metadata, native modules of other platforms, and the C++ sources of LevelDB. */
function removeForeign(server, arch) {
  const remove = (path) => rmSync(join(server, path), { recursive: true, force: true })
  for (const entry of readdirSync(join(server, 'node_modules')))
    if (entry.startsWith('.')) remove(join('node_modules', entry))
  remove('pnpm-lock.yaml')
  remove('pnpm-workspace.yaml')
  const level = 'node_modules/classic-level'
  remove(join(level, 'deps'))
  for (const system of readdirSync(join(server, level, 'prebuilds')))
    if (system !== `linux-${arch}`) remove(join(level, 'prebuilds', system))
}

/** Normalizes file order, timestamps, ownership and modes to make the archive reproducible. */
function pack(archive, { scratch, title }) {
  const same = [
    '--sort=name',
    `--mtime=${committedAt}`,
    '--owner=0',
    '--group=0',
    '--numeric-owner',
  ]
  const options = [...same, '--mode=u=rwX,go=rX', '--use-compress-program=gzip -n']
  run('tar', ['--create', ...options, '--file', resolve(archive), '-C', scratch, title])
}

function run(program, args) {
  return execFileSync(program, args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] })
}
