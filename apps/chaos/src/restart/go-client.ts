/** Runs etcd's Go client, which balances its requests over all connected endpoints. */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { promisify } from 'node:util'

export interface Outcome {
  readonly request: string
  /** Unix time. */
  readonly startedAtMs: number
  readonly error?: string
}

/** Builds the program in `directory`, and returns its path. Requires Go. */
export async function buildGoClient(directory: string): Promise<string> {
  const program = join(directory, 'go-client')
  // This module runs from `dist`.
  const cwd = join(import.meta.dirname, '../go-client')
  await promisify(execFile)('go', ['build', '-o', program, '.'], { cwd })
  return program
}

/** Sends requests while `work` runs, and returns their outcomes. */
export async function sendRequestsDuring(
  [program, ...endpoints]: readonly [string, ...string[]],
  work: () => Promise<void>,
): Promise<readonly Outcome[]> {
  const child = spawn(program, endpoints, { stdio: ['pipe', 'pipe', 'inherit'] })
  const [output, [code]] = await Promise.all([
    text(child.stdout),
    once(child, 'close') as Promise<[number | null]>,
    once(child.stdout, 'readable')
      .then(work)
      .finally(() => child.stdin.end()),
  ])
  if (code !== 0) throw new Error(`the Go client exited with code ${code}`)
  return output
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as Outcome)
}
