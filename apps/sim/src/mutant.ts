/**
 * Builds mutants: temporary copies of the project, patched to reintroduce a known bug. The working
 * tree is never modified.
 */
import { execFile } from 'node:child_process'
import { cp, mkdir, mkdtemp, readdir, readFile, rm, symlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { build } from 'esbuild'
import type { Machine } from './arguments.ts'
import { simulatedLevelDb } from './level/plugin.ts'

const run = promisify(execFile)
const root = fileURLToPath(new URL('../../..', import.meta.url))

/** The directory that contains the mutation patches. */
export const PATCHES: string = join(root, 'apps/sim/mutations')

const MACHINES_BY_PREFIX: Readonly<Record<string, Machine>> = {
  C: 'core',
  D: 'kv',
  G: 'groups',
  S: 'kv',
  K: 'backup',
  L: 'liveness',
  R: 'replica',
  O: 'operator',
  M: 'mistakes',
  V: 'tables',
  B: 'server',
}

export interface Mutation {
  /** The bug ID and a short name, such as `T5.1-figure-8`. */
  readonly name: string
  /** A description of the bug that the patch introduces. */
  readonly description: string
  /** The project in which this bug originally occurred. */
  readonly origin: string
  /**
   * The simulation that should detect the bug. Derived from the prefix of `name`, such as `L` for
   * `liveness`.
   */
  readonly machine: Machine
}

/** All mutations, ordered by id. */
export async function mutations(): Promise<readonly Mutation[]> {
  const files = (await readdir(PATCHES)).filter((file) => file.endsWith('.patch'))
  const all = await Promise.all(files.map(readMutation))
  const order = new Intl.Collator('en', { numeric: true })
  return all.sort((a, b) => order.compare(a.name, b.name))
}

/** Reads the bug description and origin from the first two lines of a patch. */
async function readMutation(file: string): Promise<Mutation> {
  const [description = '', as = ''] = (await readFile(join(PATCHES, file), 'utf8')).split('\n')
  const origin = /^As in: (.+)$/.exec(as)?.[1]
  if (origin === undefined || description === '')
    throw new TypeError(`${file} must begin with a line for the bug and a line "As in: …"`)
  const machine = MACHINES_BY_PREFIX[file.charAt(0)] ?? 'simple'
  return { name: file.slice(0, -'.patch'.length), description, origin, machine }
}

/**
 * A build of the simulator's worker script with a mutation applied. Disposing of this object
 * deletes the build.
 */
export interface Mutant extends AsyncDisposable {
  readonly worker: URL
}

/**
 * Builds a mutant, or an unmodified copy if `mutation` is null. Rejects if the patch does not
 * apply.
 */
export async function buildMutant(mutation: Mutation | null): Promise<Mutant> {
  const directory = await mkdtemp(join(tmpdir(), 'coracle-mutant-'))
  const dispose = (): Promise<void> => rm(directory, { recursive: true, force: true })
  try {
    await copySources(directory)
    if (mutation !== null) await applyPatch(mutation, directory)
    const worker = join(directory, 'worker.js')
    await build({
      entryPoints: [join(directory, 'apps/sim/src/worker.ts')],
      outfile: worker,
      bundle: true,
      format: 'esm',
      platform: 'node',
      target: 'node20.19',
      conditions: ['@coracle/source'],
      // Resolve third-party dependencies from the original checkout, because the temporary copy
      // contains only workspace packages.
      nodePaths: [
        ...(await readdir(join(root, 'packages'))).map((name) =>
          join(root, 'packages', name, 'node_modules'),
        ),
        join(root, 'apps/kv-server/node_modules'),
      ],
      plugins: [simulatedLevelDb(join(directory, 'apps/sim'))],
      // The backup simulation never loads the AWS SDK, which is slow to bundle.
      external: ['@aws-sdk/*'],
      // Provide `require` for CommonJS dependencies.
      banner: {
        js: "const require = process.getBuiltinModule('module').createRequire(import.meta.url)",
      },
      logLevel: 'silent',
    })
    return { worker: new URL(`file://${worker}`), [Symbol.asyncDispose]: dispose }
  } catch (error) {
    await dispose()
    throw error
  }
}

async function applyPatch({ name }: Mutation, directory: string): Promise<void> {
  await run('git', ['apply', join(PATCHES, `${name}.patch`)], { cwd: directory })
}

/** Copies the workspace packages and symlinks them into node_modules. */
async function copySources(directory: string): Promise<void> {
  await mkdir(join(directory, 'node_modules/@coracle'), { recursive: true })
  const packages = (await readdir(join(root, 'packages'))).map((name) => `packages/${name}`)
  await Promise.all(
    [...packages, 'apps/sim', 'apps/kv-server'].map((path) => copyOne(directory, path)),
  )
}

async function copyOne(directory: string, path: string): Promise<void> {
  const manifest = await readFile(join(root, path, 'package.json'), 'utf8').catch(() => null)
  if (manifest === null) return
  await cp(join(root, path, 'src'), join(directory, path, 'src'), { recursive: true })
  await cp(join(root, path, 'package.json'), join(directory, path, 'package.json'))
  const { name } = JSON.parse(manifest) as { readonly name: string }
  await symlink(join(directory, path), join(directory, 'node_modules', name))
}
