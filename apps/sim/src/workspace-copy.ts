/** Copies the whole project for tests: sources, build output, and installed packages. */
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { cp, mkdir, readdir, symlink } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'

const run = promisify(execFile)

export async function copyWorkspace(root: string, folder: string): Promise<void> {
  const list = ['ls-files', '-z', '--cached', '--others', '--exclude-standard']
  const { stdout } = await run('git', list, { cwd: root, maxBuffer: 1 << 26 })
  const files = stdout.split('\0').filter((file) => file !== '' && existsSync(join(root, file)))
  await Promise.all([...new Set(files.map(dirname))].map((at) => mkdirs(join(folder, at))))
  await Promise.all(files.map((file) => cp(join(root, file), join(folder, file))))
  const packages = files
    .filter((file) => /^[^/]+\/[^/]+\/package\.json$/.test(file))
    .map((file) => dirname(file))
  // Packages link to each other by relative paths, so copies link to copies.
  const made = packages.flatMap((at) => [join(at, 'node_modules'), join(at, 'dist')])
  await Promise.all([linkInstalled(root, folder), ...made.map((at) => copyMade(root, folder, at))])
}

async function mkdirs(path: string): Promise<void> {
  await mkdir(path, { recursive: true })
}

async function copyMade(root: string, folder: string, path: string): Promise<void> {
  const from = join(root, path)
  if (!existsSync(from)) return
  await cp(from, join(folder, path), { recursive: true, verbatimSymlinks: true })
}

/** Links packages one by one: tools that write caches into `node_modules` then write into the copy. */
async function linkInstalled(root: string, folder: string): Promise<void> {
  const [from, to] = [join(root, 'node_modules'), join(folder, 'node_modules')]
  await mkdirs(to)
  const names = (await readdir(from)).filter(
    (name) => !/^\.(?:vite|cache|experimental-vitest-cache)/.test(name),
  )
  await Promise.all(names.map((name) => symlink(join(from, name), join(to, name))))
}
