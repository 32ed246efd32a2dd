/** Verifies the `sync` option passed to LevelDB, since a test cannot cause a real power loss. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ClassicLevel } from 'classic-level'
import { expect, onTestFinished, test, vi } from 'vitest'
import { levelStorage } from '../src/index.ts'

test.each([
  [{}, true],
  [{ fsync: false }, false],
])('with options %j, an append writes one batch with sync=%s', async (options, sync) => {
  const location = await mkdtemp(join(tmpdir(), 'storage-level-'))
  onTestFinished(() => rm(location, { recursive: true }))
  await using storage = levelStorage({ location, ...options })
  await storage.load()

  const writes: unknown[] = []
  const { batch } = ClassicLevel.prototype
  using _ = vi.spyOn(ClassicLevel.prototype, 'batch').mockImplementation(function (
    this: ClassicLevel,
  ) {
    const chained = batch.call(this)
    const write = chained.write.bind(chained)
    return Object.assign(chained, { write: (how: object) => (writes.push(how), write(how)) })
  })
  await storage.append({
    reset: null,
    hardState: { term: 1, votedFor: 'a', commitIndex: 0 },
    entries: [{ index: 1, term: 1, type: 'command', data: Uint8Array.of(7) }],
  })
  expect(writes).toEqual([{ sync }])
})
