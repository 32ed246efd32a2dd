import { checkOptionNames } from '../arguments/checks.ts'
import type { StateFiles } from '../contracts/state-files.ts'
import { check, checkEqual, checkRejects, collect, rejection, seededBytes } from './check.ts'
import { crashPoints } from './crash-points.ts'
import { type DiskSuite, diskTest, type DiskTest } from './disk-bench.ts'
import { chunksOf } from './storage-model.ts'

/** Options for {@link stateFilesConformance}. */
export interface StateFilesConformance<Disk> extends DiskSuite<Disk, StateFiles> {
  /**
   * Simulates a power loss by discarding all unsynced data. The suite then abandons the open
   * {@link StateFiles} instance without disposing it, so its pending calls may stay pending.
   */
  readonly crash: (disk: Disk) => void | Promise<void>
}

type Test = DiskTest<StateFiles>

const BYTES = seededBytes(300_007, 1)
const MORE = seededBytes(70_001, 2)

/**
 * Registers conformance tests for each requirement of {@link StateFiles}.
 *
 * @example
 * stateFilesConformance({
 *   test,
 *   createDisk: () => memoryStateDisk(),
 *   open: (disk) => disk.open(),
 *   crash: (disk) => disk.crash(),
 * })
 */
export function stateFilesConformance<Disk>(suite: StateFilesConformance<Disk>): void {
  checkOptionNames('stateFilesConformance', suite, [
    'test',
    'createDisk',
    'open',
    'removeDisk',
    'crash',
  ])
  const test = diskTest(suite, suite.crash)
  writeTests(test)
  readTests(test)
  removeTests(test)
  crashTests(test)
}

function writeTests(test: Test): void {
  test('a file is stored unchanged, for any chunk size', async (bench) => {
    const sizes = [1, 7, 4_096, 65_537, BYTES.byteLength]
    const bytesFor = (size: number): Uint8Array => (size < 10 ? BYTES.slice(0, 1_000) : BYTES)
    await bench.session(async (files) => {
      checkEqual(await files.names(), [], 'the names on an empty disk')
      for (const size of sizes) {
        await files.write(`cut-${size}`, chunksOf(bytesFor(size), size))
        await checkFile(files, `cut-${size}`, bytesFor(size))
      }
    })
    await bench.session(async (files) => {
      checkEqual(await namesIn(files), sizes.map((size) => `cut-${size}`).sort(), 'the names')
      for (const size of sizes) await checkFile(files, `cut-${size}`, bytesFor(size))
    })
  })

  test('accepts empty files and empty chunks', async (bench) => {
    async function* chunks(): AsyncGenerator<Uint8Array> {
      yield new Uint8Array()
      yield Uint8Array.of(1, 2)
      yield new Uint8Array()
    }
    await bench.session(async (files) => {
      await files.write('empty', chunksOf(new Uint8Array(), 1))
      await files.write('short', chunks())
    })
    await bench.session(async (files) => {
      await checkFile(files, 'empty', new Uint8Array())
      await checkFile(files, 'short', Uint8Array.of(1, 2))
    })
  })

  test('write propagates a stream error and creates no file', async (bench) => {
    const failure = new Error('the stream broke')
    async function* broken(): AsyncGenerator<Uint8Array> {
      yield* chunksOf(BYTES, 9_999)
      throw failure
    }
    await bench.session(async (files) => {
      check((await rejection(files.write('a', broken()), 'a broken stream')) === failure, 'why')
      checkEqual(await files.names(), [], 'the names')
      await files.write('a', chunksOf(MORE, 9_999))
      await checkFile(files, 'a', MORE)
    })
  })

  test('overwriting a file fails with a RangeError', async (bench) => {
    await bench.session((files) => files.write('a', chunksOf(BYTES, 50_000)))
    await bench.session(async (files) => {
      await checkRejects(files.write('a', chunksOf(MORE, 50_000)), RangeError, 'a second file')
      await checkFile(files, 'a', BYTES)
    })
  })

  test('rejects an invalid name with a RangeError', async (bench) => {
    await bench.session(async (files) => {
      for (const name of ['', 'A', '1', '-a', 'a/b', '..', 'a.b', 'a b', 'é', 'a'.repeat(65)])
        await checkRejects(files.write(name, chunksOf(MORE, 50_000)), RangeError, `"${name}"`)
      await files.write('a'.repeat(64), chunksOf(MORE, 50_000))
      checkEqual(await files.names(), ['a'.repeat(64)], 'the names')
    })
  })

  test('supports concurrent calls', async (bench) => {
    const names = Array.from({ length: 20 }, (_, i) => `file-${i}`)
    await bench.session(async (files) => {
      await files.write('first', chunksOf(BYTES, 50_000))
      const writing = names.map((name, i) =>
        files.write(name, chunksOf(seededBytes(5_000, i), 999)),
      )
      await Promise.all([...writing, checkFile(files, 'first', BYTES), files.names()])
    })
    await bench.session(async (files) => {
      checkEqual(await namesIn(files), [...names, 'first'].sort(), 'the names')
      for (const [i, name] of names.entries()) await checkFile(files, name, seededBytes(5_000, i))
    })
  })
}

function readTests(test: Test): void {
  test('reads a byte range and stops at the end of the file', async (bench) => {
    await bench.session(async (files) => {
      await files.write('a', chunksOf(BYTES, 50_000))
      const end = BYTES.byteLength
      for (const [offset, length] of [
        [0, 1],
        [1, 4_096],
        [65_535, 70_000],
        [end - 5, 5],
        [end - 5, 6],
        [end, 10],
        [end + 100, 10],
        [7, 0],
      ] as const) {
        const expected = BYTES.slice(offset, offset + length)
        checkEqual(await files.read('a', offset, length), expected, `${length} from ${offset}`)
        checkEqual(
          files.readNow('a', offset, length),
          expected,
          `readNow of ${length} bytes at ${offset}`,
        )
      }
    })
  })

  test('reading a file that does not exist fails', async (bench) => {
    await bench.session(async (files) => {
      await checkRejects((async () => files.read('a', 0, 1))(), Error, 'reading')
      await checkRejects((async () => files.readNow('a', 0, 1))(), Error, 'readNow')
    })
  })

  test('reading hundreds of files does not exhaust file descriptors', async (bench) => {
    await bench.session(async (files) => {
      const names = Array.from({ length: 300 }, (_, i) => `file-${i}`)
      for (const name of names) await files.write(name, chunksOf(new TextEncoder().encode(name), 9))
      for (const turn of [1, 2])
        for (const name of names)
          checkEqual(files.readNow(name, 0, 99), new TextEncoder().encode(name), `turn ${turn}`)
    })
  })
}

function removeTests(test: Test): void {
  test('remove() deletes a file and allows its name to be reused', async (bench) => {
    await bench.session(async (files) => {
      await files.write('a', chunksOf(BYTES, 50_000))
      await files.write('b', chunksOf(BYTES, 50_000))
      await checkFile(files, 'a', BYTES)
      await files.remove('a')
      checkEqual(await files.names(), ['b'], 'the names')
      await checkRejects((async () => files.read('a', 0, 1))(), Error, 'reading')
      await files.write('a', chunksOf(MORE, 50_000))
      await checkFile(files, 'a', MORE)
    })
    await bench.session((files) => checkFile(files, 'a', MORE))
  })

  test('removing a file that does not exist is not an error', async (bench) => {
    await bench.session((files) => files.remove('a'))
  })
}

function crashTests(test: Test): void {
  test('a file survives a crash once write() has resolved', async (bench) => {
    for (let crashes = 0; crashes < 5; crashes++) {
      const files = await bench.open()
      await files.write(`file-${crashes}`, chunksOf(seededBytes(50_000, crashes), 9_999))
      await bench.crash()
    }
    await bench.session(async (files) => {
      checkEqual((await files.names()).length, 5, 'the number of files')
      for (let i = 0; i < 5; i++) await checkFile(files, `file-${i}`, seededBytes(50_000, i))
    })
  })

  test('a crash during a write leaves the file either complete or absent', async (bench) => {
    const names = ['early', 'late']
    for (const reach of crashPoints()) {
      const files = await bench.open()
      const writes = names.map((name) => files.write(name, chunksOf(BYTES, 99_999)))
      const isAcknowledged = await reach(Promise.all(writes))
      await bench.crash()
      await bench.session(async (reopened) => {
        if (isAcknowledged) checkEqual(await namesIn(reopened), names, 'the names')
        for (const name of await reopened.names()) {
          await checkFile(reopened, name, BYTES)
          await reopened.remove(name)
        }
        await reopened.write('early', chunksOf(MORE, 50_000))
        await checkFile(reopened, 'early', MORE)
        await reopened.remove('early')
      })
    }
  })

  // Unlike the crash points above, these do not depend on the speed of the disk.
  test('a crash between the chunks of a write leaves no file', async (bench) => {
    for (const length of [0, 1, BYTES.byteLength]) {
      const files = await bench.open()
      await new Promise<void>((crashed, fail) => {
        async function* chunks(): AsyncGenerator<Uint8Array> {
          yield* chunksOf(BYTES.subarray(0, length), 99_999)
          await bench.crash().then(crashed, fail)
          throw new Error('the process has crashed')
        }
        files
          .write(`cut-${length}`, chunks())
          .then(() => fail(new Error('write ignored its chunks')), fail)
      })
      await bench.session(async (reopened) => checkEqual(await reopened.names(), [], 'the names'))
    }
  })

  test('a removed file is either absent or intact after a crash', async (bench) => {
    const files = await bench.open()
    for (const name of ['a', 'b']) await files.write(name, chunksOf(BYTES, 50_000))
    await files.remove('a')
    await bench.crash()
    await bench.session(async (reopened) => {
      const names = await namesIn(reopened)
      check(names.includes('b'), 'the other file is there')
      for (const name of names) await checkFile(reopened, name, BYTES)
    })
  })
}

async function namesIn(files: StateFiles): Promise<readonly string[]> {
  return [...(await files.names())].sort()
}

async function checkFile(files: StateFiles, name: string, bytes: Uint8Array): Promise<void> {
  async function* parts(): AsyncGenerator<Uint8Array> {
    for (let at = 0; ;) {
      const part = await files.read(name, at, 100_000)
      if (part.byteLength === 0) return
      at += part.byteLength
      yield part
    }
  }
  checkEqual(await collect(parts()), bytes, `the file ${name}`)
  checkEqual(
    files.readNow(name, 0, bytes.byteLength + 1),
    bytes,
    `the file ${name}, read with readNow`,
  )
}
