import { expect, test } from 'vitest'
import { stateFilesConformance } from '../../src/conformance/index.ts'
import type { StateFiles } from '../../src/index.ts'
import { macrotask } from '../support/world.ts'

interface Disk {
  files: Map<string, Uint8Array>
}

/** Writes in place. Like a real file, it needs an event-loop iteration for each step. */
function openInPlace({ files }: Disk): StateFiles {
  const read = (name: string, offset: number, length: number) =>
    files.get(name)!.slice(offset, offset + length)
  return {
    names: async () => [...files.keys()],
    async write(name, chunks) {
      for await (const chunk of chunks) {
        await macrotask()
        const written = files.get(name) ?? new Uint8Array()
        const file = new Uint8Array(written.length + chunk.length)
        file.set(written)
        file.set(chunk, written.length)
        files.set(name, file)
      }
    },
    read,
    readNow: read,
    remove: async (name) => void files.delete(name),
    async [Symbol.asyncDispose]() {},
  }
}

test.each([
  ['a crash during a write leaves the file either complete or absent', 'the file early'],
  ['a crash between the chunks of a write leaves no file', 'the names'],
])('"%s" fails if files are written in place', async (title, message) => {
  const tests = new Map<string, () => unknown>()
  stateFilesConformance<Disk>({
    test: (name, body) => void tests.set(name, body),
    createDisk: () => ({ files: new Map() }),
    open: openInPlace,
    crash: (disk) => void (disk.files = new Map(disk.files)),
  })
  await expect(tests.get(title)!()).rejects.toThrow(message)
})
