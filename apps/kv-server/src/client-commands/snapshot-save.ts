/** `coracle snapshot save`. */
import { statSync } from 'node:fs'
import { rename, rm, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { stopSignal } from '../command-line/stop-signal.ts'
import { UsageError } from '../command-line/usage.ts'
import { statusLine } from '../status-line.ts'
import { formatBytes } from '../text/units.ts'
import { exitCodeOf } from './child.ts'
import type { ClientCommand } from './client-command.ts'
import { print, warn } from './output.ts'

export const snapshotSave: ClientCommand = {
  operands: '<file>',
  description:
    'Saves a backup of the first member that answers. The file is replaced only by a whole, verified one.',
  formats: [],
  async run({ etcd, operands: [path = ''] }) {
    if (statSync(path, { throwIfNoEntry: false })?.isFile() === false)
      throw new UsageError(`${path} is not a regular file`)
    // Loaded here, so that the other commands start without the storage.
    const { syncDirectory } = await import('@coracle/storage-file')
    const signal = stopSignal()
    // Two backups may overlap.
    const partial = `${path}.${process.pid}.part`
    try {
      await writeFile(partial, withProgress(etcd.snapshot({ signal })), {
        mode: 0o600,
        flush: true,
      })
      await rename(partial, path)
    } catch (error) {
      await rm(partial, { force: true })
      warn(`${path} was not written`)
      if (error !== signal.reason) throw error
      return exitCodeOf(error as NodeJS.Signals)
    }
    await syncDirectory(dirname(path))
    await print([`Snapshot saved at ${path}`])
    return 0
  },
}

async function* withProgress(chunks: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  const line = statusLine(process.stderr)
  let bytes = 0
  try {
    for await (const chunk of chunks) {
      bytes += chunk.length
      line.show(`received ${formatBytes(bytes)}`)
      yield chunk
    }
  } finally {
    line.clear()
  }
}
