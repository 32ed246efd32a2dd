import { describe, expect, test } from 'vitest'
import { stateFilesConformance } from '../src/conformance/index.ts'
import { memoryStateDisk, type MemoryStateDisk } from '../src/index.ts'

/**
 * A fake fsync that takes several microtasks, so that tests can simulate a crash while it is
 * pending.
 */
async function sync(): Promise<void> {
  for (let i = 0; i < 20; i++) await Promise.resolve()
}

describe('in-memory state files', () => {
  stateFilesConformance<MemoryStateDisk>({
    test,
    createDisk: () => memoryStateDisk({ sync }),
    open: (disk) => disk.open(),
    crash: (disk) => disk.crash(),
  })

  test('rejects calls after the store is disposed or its disk is reopened', async () => {
    const disk = memoryStateDisk()
    const [first, second] = [disk.open(), disk.open()]
    await expect(first.names()).rejects.toMatchObject({ code: 'STOPPED' })
    await expect(second.names()).resolves.toEqual([])
    await second[Symbol.asyncDispose]()
    await expect(second.names()).rejects.toMatchObject({ code: 'STOPPED' })
  })

  test('rejects arguments of the wrong type', async () => {
    const files = memoryStateDisk().open()
    await expect(files.write('a', [new ArrayBuffer(1)] as never)).rejects.toThrow('a Uint8Array')
    await expect(files.write(undefined as never, [] as never)).rejects.toThrow('name must be')
    await files.write('a', [Uint8Array.of(7)] as never)
    expect(() => files.read('a', 0, undefined as never)).toThrow('length must be a number')
  })

  test('write() copies each chunk, so the caller can reuse its buffer', async () => {
    const files = memoryStateDisk().open()
    async function* reusing(): AsyncGenerator<Uint8Array> {
      const buffer = new Uint8Array(1)
      buffer.slice = () => buffer
      for (const byte of [1, 2]) yield buffer.fill(byte)
    }
    await files.write('a', reusing())
    expect(files.readNow('a', 0, Infinity)).toEqual(Uint8Array.of(1, 2))
  })
})
