/** Standard output. A pipe gets the bytes as they are; a terminal gets no control characters. */
import type { Bytes } from '@coracle/etcd-client'
import { printable } from '../base/text/escapes.ts'

const BATCH_BYTES = 64 * 1024
const NEWLINE = Buffer.from('\n')

/** Resolves when the system has taken all lines: a slow reader holds the command back, and loses nothing at its exit. */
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

/** Like `print`, for a command that must finish, and give its exit code, also if the reader has left. */
export async function printIfRead(lines: Iterable<Bytes>): Promise<void> {
  await print(lines).catch((error: unknown) => {
    if (!hasReaderLeft(error)) throw error
  })
}

/** As `head` does, once it has all it wants. */
export function hasReaderLeft(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === 'EPIPE'
}

export function warn(message: string): void {
  printError(`coracle: ${message}`)
}

/** A line on standard error without the name of the command, where scripts expect that of etcdctl. */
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
