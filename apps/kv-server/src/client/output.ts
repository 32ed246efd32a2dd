/**
 * Writes command output. Control characters are escaped on a terminal; piped output is unmodified.
 */
import type { Bytes } from '@coracle/etcd-client'
import { printable } from '../base/text/escapes.ts'

const BATCH_BYTES = 64 * 1024
const NEWLINE = Buffer.from('\n')

/**
 * Prints lines to stdout and waits until they are flushed. Waiting provides backpressure and
 * prevents truncated output on exit.
 */
export async function print(lines: Iterable<Bytes>): Promise<void> {
  let batch: Uint8Array[] = []
  let size = 0
  for (const line of lines) {
    const shown = process.stdout.isTTY ? printable(line) : line
    batch.push(typeof shown === 'string' ? Buffer.from(shown) : shown, NEWLINE)
    size += shown.length + 1
    if (size < BATCH_BYTES) continue
    await write(batch)
    batch = []
    size = 0
  }
  if (size > 0) await write(batch)
}

/** Like `print`, but ignores EPIPE so that the command can finish and return its exit code. */
export async function printIgnoringEpipe(lines: Iterable<Bytes>): Promise<void> {
  await print(lines).catch((error: unknown) => {
    if (!isBrokenPipe(error)) throw error
  })
}

/** Whether the reader closed the pipe early, as `head` does. */
export function isBrokenPipe(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === 'EPIPE'
}

export function warn(message: string): void {
  printError(`coracle: ${message}`)
}

/**
 * Writes a line to stderr without the `coracle:` prefix, for scripts that parse etcdctl's output.
 */
export function printError(line: string): void {
  process.stderr.write(`${printable(line)}\n`)
}

function write(batch: readonly Uint8Array[]): Promise<void> {
  return new Promise((resolve, reject) => {
    process.stdout.once('error', reject).write(Buffer.concat(batch), (error) => {
      if (error) return reject(error)
      process.stdout.off('error', reject)
      resolve()
    })
  })
}
