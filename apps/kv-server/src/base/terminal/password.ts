import { UsageError } from '../arguments/usage.ts'
import { readLine } from './read-line.ts'

/** Reads a line from stdin with terminal echo disabled. */
export async function promptPassword(prompt: string): Promise<string> {
  const line = process.stdin.isTTY ? await promptTerminal(prompt) : (await readLine())?.toString()
  if (line === undefined) throw new UsageError('no password was entered')
  return line
}

async function promptTerminal(prompt: string): Promise<string | undefined> {
  const { createInterface } = await import('node:readline')
  const lines = createInterface({ input: process.stdin, terminal: true })
  process.stderr.write(prompt)
  try {
    return (await lines[Symbol.asyncIterator]().next()).value as string | undefined
  } finally {
    lines.close()
    process.stderr.write('\n')
  }
}
