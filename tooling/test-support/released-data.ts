/**
 * Data fixtures written by past releases, for backward compatibility tests. Each fixture is a
 * gzipped JSON file, so no external tools are needed.
 */
import { existsSync, readdirSync } from 'node:fs'
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join, relative } from 'node:path'
import { gunzipSync, gzipSync } from 'node:zlib'

/**
 * The release version for which compatibility fixtures are being recorded. Set only by the
 * `promise.js` script.
 */
export const PROMISED_VERSION: string | undefined = process.env['CORACLE_PROMISE']

/** Base64-encoded file contents by path. */
export type Files = Readonly<Record<string, string>>

interface Archive {
  /**
   * The values that a test should read back from `files`, recorded when the fixture was created.
   */
  readonly inventory: unknown
  readonly files: Files
}

const EXTENSION = '.json.gz'
/** Matches LevelDB's diagnostic logs and lock file, which fixtures omit. */
const USELESS = /[/\\](?:LOG|LOG\.old|LOCK)$/

/** A directory with one fixture per release. */
export class ReleasedData {
  readonly #folder: string

  constructor(folder: string) {
    this.#folder = folder
  }

  /**
   * Lists the release versions that have a fixture. Throws if no fixture exists, so that tests are
   * not silently skipped.
   */
  releases(): string[] {
    const names = existsSync(this.#folder) ? readdirSync(this.#folder) : []
    const archives = names.filter((name) => name.endsWith(EXTENSION))
    if (archives.length === 0 && PROMISED_VERSION === undefined)
      throw new Error(`${this.#folder} has no archive: run pnpm exec node tooling/tasks/promise.js`)
    return archives.map((name) => name.slice(0, -EXTENSION.length))
  }

  /**
   * Saves `directory` as the fixture for the current release. `inventory` holds the values that
   * tests should read back from it. Does nothing unless run by the `promise.js` script.
   */
  async maybeRecord(directory: string, inventory: unknown): Promise<void> {
    if (PROMISED_VERSION === undefined) return
    const archive: Archive = { inventory, files: await filesIn(directory) }
    await mkdir(this.#folder, { recursive: true })
    await writeFile(this.#fileOf(PROMISED_VERSION), gzipSync(JSON.stringify(archive), { level: 9 }))
  }

  /**
   * Extracts a release's fixture files and returns the values that they are expected to contain.
   */
  async unpack(release: string, { into }: { readonly into: string }): Promise<unknown> {
    const json = gunzipSync(await readFile(this.#fileOf(release))).toString()
    const { inventory, files } = JSON.parse(json) as Archive
    await writeFiles(into, files)
    return inventory
  }

  #fileOf(release: string): string {
    return join(this.#folder, release + EXTENSION)
  }
}

/** Calls `use` with a temporary directory that contains the files. */
export async function withFiles<Result>(
  files: Files,
  use: (directory: string) => Promise<Result>,
): Promise<Result> {
  const directory = await mkdtemp(join(tmpdir(), 'released-'))
  try {
    await writeFiles(directory, files)
    return await use(directory)
  } finally {
    await rm(directory, { recursive: true, maxRetries: 5 })
  }
}

/** Returns the files that `write` leaves in an empty directory. */
export function filesWrittenBy(write: (directory: string) => Promise<void>): Promise<Files> {
  return withFiles({}, (directory) => write(directory).then(() => filesIn(directory)))
}

async function writeFiles(directory: string, files: Files): Promise<void> {
  for (const [path, content] of Object.entries(files)) {
    await mkdir(dirname(join(directory, path)), { recursive: true, mode: 0o700 })
    await writeFile(join(directory, path), content, { encoding: 'base64', mode: 0o600 })
  }
}

async function filesIn(directory: string): Promise<Files> {
  const found = await readdir(directory, { recursive: true, withFileTypes: true })
  const paths = found
    .filter((each) => each.isFile())
    .map((each) => join(each.parentPath, each.name))
  const wanted = paths.filter((path) => !USELESS.test(path)).sort()
  const contents = await Promise.all(wanted.map((path) => readFile(path, 'base64')))
  return Object.fromEntries(wanted.map((path, i) => [relative(directory, path), contents[i] ?? '']))
}
