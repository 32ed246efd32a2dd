import { createInterface } from 'node:readline'
import { UsageError } from '../arguments/usage.ts'

/** Reads a line from stdin, which a terminal does not show. */
export async function askPassword(prompt: string): Promise<string> {
  const { stdin: input, stderr } = process
  const lines = createInterface({ input, terminal: input.isTTY })
  if (input.isTTY) stderr.write(prompt)
  try {
    const line = await lines[Symbol.asyncIterator]().next()
    if (line.done) throw new UsageError('no password was entered')
    return line.value
  } finally {
    lines.close()
    if (input.isTTY) stderr.write('\n')
  }
}
