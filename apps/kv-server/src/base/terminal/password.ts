import { UsageError } from '../arguments/usage.ts'
import { explain } from '../log/explain.ts'
import { decodeText } from '../text/text-file.ts'
import { readLine } from './read-line.ts'

/** Reads a line from stdin with terminal echo disabled. */
export async function promptPassword(prompt: string): Promise<string> {
  const line = process.stdin.isTTY ? await promptTerminal(prompt) : await readPasswordLine()
  if (line === undefined) throw new UsageError('no password was entered')
  return line
}

/** Reads a line from stdin. Returns undefined at EOF, and rejects if the line is not valid text. */
export async function readPasswordLine(): Promise<string | undefined> {
  try {
    const line = await readLine()
    return line === null ? undefined : decodeText(line)
  } catch (cause) {
    throw new UsageError(`the password on standard input cannot be read: ${explain(cause)}`)
  }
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
