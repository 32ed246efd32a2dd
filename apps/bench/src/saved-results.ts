import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { markdown } from './markdown.ts'
import type { Row } from './report.ts'

interface Results {
  readonly machine: string
  readonly rows: readonly Row[]
}

/** Writes a benchmark's samples to `NAME.json` and its tables to `NAME.md`. */
export async function saveResults(
  directory: string,
  name: string,
  results: Results,
): Promise<void> {
  const path = join(directory, name.replaceAll(':', '-'))
  await mkdir(directory, { recursive: true })
  await writeFile(`${path}.json`, `${JSON.stringify(results)}\n`)
  await writeFile(`${path}.md`, `${results.machine}\n\n${markdown(results.rows)}\n`)
}

export async function loadResults(directory: string): Promise<Results[]> {
  const names = (await readdir(directory)).filter((name) => name.endsWith('.json')).sort()
  const files = await Promise.all(names.map((name) => readFile(join(directory, name), 'utf8')))
  return files.map((json) => JSON.parse(json) as Results)
}
